#include "runtime/steps/step_context.hpp"

#include "core/sql_shape.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"
#include "runtime/steps/rounds.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quadrille::runtime {

StepContext::StepContext(const PlannedStep& step, StepRunner& runner)
    : part_(runner.context().part),
      step_(step),
      runner_(runner),
      key_(runner.context().cause.key),
      saga_id_(runner.context().cause.saga_id),
      now_(runner.context().now),
      scope_(runner.context().scope),
      round_(round_of(step, scope_)) {}

AlreadyRecorded StepContext::already_recorded() {
  nothing_new_ = !runner_.only_compares() || runner_.is_discarded();  // a real run may follow a comparison
  runner_.note_nothing_new();
  return {};
}

bool StepContext::hold(std::string_view resource, std::int64_t amount) {
  if (step_.timers.empty())
    throw Error(Disposition::park,
                "step " + step_.declared->name + " holds " + std::string(resource) +
                    " but arms no timer step; declare one with timeout: { armed_by: \"" + step_.declared->name +
                    "\" } so that the hold has an end",
                ReasonClass::contract);
  if (amount <= 0)
    throw Error(Disposition::park,
                "step " + step_.declared->name + " holds " + std::to_string(amount) + " of " + std::string(resource) +
                    "; the amount must be more than 0",
                ReasonClass::contract);
  if (!is_text(resource))  // the store would refuse it too, or take it for another
    throw Error(Disposition::park, "step " + step_.declared->name + " holds " + to_text(resource) +
                                       ": the name of a resource is text in UTF-8, without a NUL");
  if (held_.contains(resource))  // for the store, the same amount would be a repetition that holds no more
    throw Error(Disposition::park,
                "step " + step_.declared->name + " holds " + std::string(resource) +
                    " twice; a saga has one hold on a resource: hold the sum at once",
                ReasonClass::technical);
  const auto result = use_resource(Use::place, resource, amount);
  const auto before = std::max<std::int64_t>(result, 0);
  bool holds = result == ResourceUse::placed;
  if (before > 0 && scope_.item_text().empty()) {
    holds = Quantities::repeats(resource, before, amount);
  } else if (before > 0) {  // two items of a fan-out need the same resource
    holds = amount <= std::numeric_limits<std::int64_t>::max() - before && resize_hold(resource, before + amount);
    if (!holds) resize_hold(resource, before);
  }
  if (holds)
    held_.emplace(resource, before);
  else
    runner_.calls().unreversed().note_denial();
  return holds || runner_.only_compares();
}

std::int64_t StepContext::use_resource(Use kind, std::string_view resource, std::int64_t amount) const {
  return database().change({kind, std::string(resource), kind == Use::add ? "" : saga_id_, amount,
                            kind == Use::place ? hold_expiry() : TimePoint{}});
}

TimePoint StepContext::hold_expiry() const {
  return now_ + std::ranges::max(step_.timers, {}, &PlannedTimer::after).after;
}

bool StepContext::resize_hold(std::string_view resource, std::int64_t amount) const {
  use_resource(Use::release, resource);
  return amount == 0 || use_resource(Use::place, resource, amount) == ResourceUse::placed;
}

bool StepContext::is_refusal(const std::multiset<std::string>& events) const {
  const auto fails = [&](const std::string& name) { return part_.event_type(name).failure; };
  bool refused = nothing_new_;
  for (const auto& group : step_.declared->outcomes) {
    if (group.repeated || std::ranges::none_of(group.events, fails)) continue;
    if (std::ranges::none_of(group.events, [&](const auto& name) { return fails(name) && events.contains(name); }) &&
        !nothing_new_)
      return false;  // one of its decisions is a success, which may need the holds
    refused = true;
  }
  return refused;
}

bool StepContext::undo_if_refused(const std::multiset<std::string>& events) {
  if ((held_.empty() && changes_.empty()) || !is_refusal(events)) return false;
  for (const auto& [resource, before] : held_) resize_hold(resource, before);
  undo_exchanges();
  std::map<std::string, long double> added;
  for (const auto& change : changes_)
    if (change.done && !change.is_exchange) added[change.resource] += change.delta;
  return std::ranges::any_of(added, [](const auto& entry) { return entry.second < 0; });
}

void StepContext::undo_exchanges() {
  // A step that only gives, such as a timeout that frees stock, means that to stay.
  bool exchanges = std::ranges::any_of(changes_, [](const Change& one) { return one.is_exchange && one.done && one.delta < 0; });
  for (auto change = changes_.rbegin(); change != changes_.rend(); ++change) {
    if (!change->is_exchange) continue;
    exchanges |= change->delta < 0;
    if (!exchanges || !change->done) continue;
    if (change->may_be_rolled_back)
      throw Error(Disposition::park,
                  "step " + step_.declared->name + " refuses after a ROLLBACK that may have undone its change to " +
                      change->resource + "; call take() and give() before the first savepoint",
                  ReasonClass::technical);
    if (use_resource(Use::add, change->resource, -change->delta) == 0)
      throw Error(Disposition::park, "step " + step_.declared->name + " refuses, but has used up what it gave to " + change->resource + "; use take() instead of add()", ReasonClass::technical);
    if (change->undone) change->undone();
  }
}

void StepContext::note_exchange(std::function<void()> undone) {
  // A later refusal undoes neither a withdrawal nor a comparison, which is rolled back.
  if (runner_.is_withdrawing() || runner_.only_compares()) return changes_.pop_back();
  changes_.back().is_exchange = true;
  changes_.back().undone = std::move(undone);
}

void StepContext::forget(std::string_view resource) {
  if (const auto held = held_.find(resource); held != held_.end()) held_.erase(held);
}

std::int64_t StepContext::release(std::string_view resource) {
  forget(resource);
  return use_resource(Use::release, resource);
}

std::int64_t StepContext::settle(std::string_view resource) {
  forget(resource);
  return use_resource(Use::settle, resource);
}

bool StepContext::add(std::string_view resource, std::int64_t delta) {
  const bool done = use_resource(Use::add, resource, delta) != 0;
  changes_.push_back({std::string(resource), delta, done});
  if (!done) runner_.calls().unreversed().note_denial();
  // The recorded success may have taken the last of it.
  return done || runner_.repeats_success();
}

std::chrono::milliseconds StepContext::from_this_attempt(std::chrono::milliseconds delay) const {
  return detail::bounded_delay(delay) - std::chrono::floor<std::chrono::milliseconds>(now_ - now());
}

void StepContext::deadline(std::string_view timer_step, std::chrono::milliseconds after) {
  if (std::ranges::find(step_.timers, timer_step, &PlannedTimer::step) == step_.timers.end())
    throw Error(Disposition::park,
                "step " + step_.declared->name + " sets a deadline for '" + std::string(timer_step) +
                    "', which it does not arm in its contract",
                ReasonClass::contract);
  timers_.delays[std::string(timer_step)] = from_this_attempt(after);
}

void StepContext::set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) {
  if (const auto* timer = part_.declared().find_step(timer_step); timer == nullptr || !timer->timeout)
    throw Error(Disposition::park,
                "step " + step_.declared->name + " moves or cancels '" + to_text(timer_step) +
                    "', which is not a timer step of " + part_.name(),
                ReasonClass::contract);
  if (timer_step == step_.declared->name)
    throw Error(
        Disposition::park,
        "timer step " + step_.declared->name + " cannot move or cancel itself; emit an event whose step arms it again",
        ReasonClass::contract);
  timers_.changes[std::string(timer_step)] = after ? std::optional(from_this_attempt(*after)) : std::nullopt;
}

std::vector<Step::Row> StepContext::sql(std::string_view statement, std::span<const std::string> parameters) {
  uses_sql_ = true;
  std::vector<Row> rows;
  try {
    rows = database().sql(statement, parameters);
  } catch (const SqlError&) {
    // A deferred write of such a run is never sent, so no other write without a result may end it either.
    if (runner_.only_compares() && !asks_for_rows(statement)) return rows;
    runner_.calls().unreversed().note_denial();
    throw;
  }
  runner_.calls().unreversed().note_statement(statement);
  if (statement == detail::undo_sql_statement) return rows;  // the store keeps the resources as they are
  if (const auto control = control_of(statement); control == SqlControl::begin || control == SqlControl::savepoint)
    first_savepoint_ = std::min(first_savepoint_, changes_.size());
  else if (control == SqlControl::rollback || control == SqlControl::rollback_to)
    for (auto i = first_savepoint_; i < changes_.size(); ++i) changes_[i].may_be_rolled_back = true;
  return rows;
}

}  // namespace quadrille::runtime
