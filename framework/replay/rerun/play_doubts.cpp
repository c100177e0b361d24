#include "replay/rerun/play_doubts.hpp"

#include "contract/participant_traits.hpp"
#include "core/short_name.hpp"
#include "core/time_text.hpp"
#include "runtime/waits/waits.hpp"

#include <algorithm>

namespace quadrille::rerun {
namespace {

using casefile::v1::Run;

/// The delays that the recorded program has given this timer, by its contract or by its code.
std::set<std::string> recorded_delays(const Plan& plan, const std::string& timer) {
  std::set<std::string> delays;
  for (const auto& item : plan.items) {
    if (!item.run || item.run->record == nullptr) continue;
    for (const auto& effect : item.run->record->effect())
      if (effect.argument_size() == 2 && effect.argument(0) == timer)
        delays.insert(effect.function() + " " + effect.argument(1));
  }
  return delays;
}

/// Whether the timer has its contract's delay, both now and in the recording, and no setting or step changes that.
bool has_contracts_delay(const runtime::Part& part, const Plan& plan, const contract::Step& timer) {
  if (!timer.timeout) return false;
  for (const auto& step : part.declared().steps)
    for (const auto& planned : part.step(step.name).timers)
      if (planned.step == timer.name && planned.after != timer.timeout->after) return false;
  return recorded_delays(plan, timer.name) == std::set{"timer " + std::to_string(timer.timeout->after.count()) + " ms"};
}

}  // namespace

std::string early_timer(const runtime::Part& part, const Plan& plan) {
  for (const auto& item : plan.items) {
    if (!item.run || item.run->start != Run::TIMER || item.run->record == nullptr) continue;
    const auto& timer = *item.run->step->declared;
    if (item.run->cause.withdraws || !timer.timeout) continue;
    const auto took = time_of(*item.run->record) - item.run->heard.recorded_at;
    if (took + same_moment >= timer.timeout->after || !has_contracts_delay(part, plan, timer)) continue;
    const auto seconds = std::max(std::chrono::floor<std::chrono::seconds>(took), std::chrono::seconds(1));
    return timer.name + " has run after " + duration_text(seconds) + " instead of " +
           duration_text(timer.timeout->after) + "; if a setting did that, add --timeout " + part.name() + "." +
           timer.name + "=" + std::to_string(seconds.count()) + "s";
  }
  return {};
}

std::string unknown_command(const runtime::Part& part, const Plan& plan, const UnknownCommand& command,
                            Transaction& transaction, std::vector<Event> now) {
  const auto& step = *command.step;
  const auto& key = command.record->key();
  std::vector<Event> recorded;
  if (const auto past = plan.past.find(part.stream_of(key)); past != plan.past.end())
    now.erase(now.begin(), now.begin() + std::min(std::ssize(now), static_cast<std::ptrdiff_t>(past->second.version)));
  for (const auto& item : plan.items)
    for (const auto& event : item.recorded)
      if (event.stream == part.stream_of(key) && event.recorded_at <= time_of(*command.record))
        recorded.push_back(event);
  if (std::ranges::equal(recorded, now, {}, &Event::type, &Event::type)) return {};
  // Any other wait depends on the command's content, or on what the orchestrator's step decides.
  if (step.correlation.empty() && !part.orchestrates()) {
    History history;
    history.events = std::move(now);
    const auto wait = runtime::find_wait(part, step, transaction, key, key, history);
    if (wait.state != runtime::Wait::State::open && !wait.may_still_open()) return {};
  }
  return step.declared->name + " needs the content of a command that changed nothing, and may now be in time";
}

std::string unknown_shared_state(const runtime::Part& part, const Plan& plan, const PlannedRun& run, TimePoint now) {
  if (!contract::has_shared_aggregate(part.model(), part.name())) return {};
  const bool is_known = std::ranges::any_of(plan.items, [&](const Item& item) {
    if (!item.run || item.run->cause.key != run.cause.key) return false;
    if (item.run->record == nullptr) return !item.recorded.empty() && now <= item.at + same_moment;
    return now <= time_of(*item.run->record) + same_moment;
  });
  if (is_known) return {};
  return run.name() + " needs the state of a shared aggregate at a time for which the case lacks its other sagas";
}

std::string unanswered_wait(const runtime::Part& part, const Event& event, const Event* recorded) {
  for (const auto& step : part.declared().steps) {
    const bool takes_command = step.start == contract::Start::command && !step.cancels;
    if (!takes_command || !std::ranges::contains(step.continues, event.type)) continue;
    const auto& field = part.step(step.name).correlation;
    const auto reference = [&](const Event& one) {
      return field.empty() ? "" : runtime::string_field(*part.parse(one.type, one.payload), field);
    };
    if (recorded != nullptr && (recorded->type != event.type || reference(*recorded) == reference(event))) continue;
    return step.name + " needs the " + short_name(step.input) + " that may follow the new " + short_name(event.type);
  }
  return {};
}

}  // namespace quadrille::rerun
