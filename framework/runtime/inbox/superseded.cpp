#include "runtime/inbox/superseded.hpp"

#include "contract/query_timeout.hpp"
#include "core/envelope.hpp"
#include "runtime/common/import_headers.hpp"
#include "runtime/steps/step_admission.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

bool has_standing_call(Transaction& transaction, const std::string& saga_id, const WaitingMessage& message) {
  return std::ranges::any_of(transaction.calls().of_saga(saga_id, "", ""), [&](const auto& call) {
    return call.job == message.message_id && call.is_pending() && call.stands();
  });
}

/// Empty for an unreadable message.
Event event_of(const WaitingMessage& message) try { return to_event(message.message); } catch (const Error&) {
  return {};
}

/// The command is a query before the pivot, and its time is over. False if the participant's file lacks the
/// orchestrator.
bool has_timed_out(const Part& part, const Event& command, TimePoint now) {
  const auto timeout = contract::query_timeout(*part.participant().contract().file(), command.type);
  return timeout && now > command.recorded_at + *timeout;
}

}  // namespace

std::string superseding_command(const Part& part, Transaction& transaction, const WaitingMessage& message,
                                TimePoint now) {
  constexpr std::size_t most_commands = 1000;
  const auto command = event_of(message);
  const auto& steps = part.started_by(command.type);
  const auto may_be_skipped = [&](const PlannedStep* step) {
    // A compensation on another aggregate waits for the outcome of its step.
    const auto* undo = part.declared().find_step(step->declared->compensated_by);
    if (undo != nullptr && !part.rules().distant_steps(*undo).empty()) return false;
    return step->declared->is_commanded && !step->is_compensation() &&
           (part.steps_obey_rules() || step->has_asked_rules);
  };
  if (steps.empty() || !std::ranges::all_of(steps, may_be_skipped) ||
      part.event_type(command.type).command_to != part.name())
    return {};
  auto newest = has_timed_out(part, command, now) ? message.message_id : "";
  for (const auto& later :
       transaction.pending().following(part.name(), {{message.stream, message.version}}, most_commands))
    if (const auto event = event_of(later);
        event.saga_id == command.saga_id &&
        std::ranges::any_of(part.started_by(event.type), &PlannedStep::is_compensation))
      newest = later.message_id;
  return newest.empty() || has_standing_call(transaction, command.saga_id, message) ? "" : newest;
}

bool is_cancelled_in_queue(const Part& part, Transaction& transaction, const WaitingMessage& message,
                           const Event& event) {
  constexpr std::size_t max_messages = 1000;
  const auto& steps = part.started_by(event.type);
  if (steps.size() != 1 || !part.steps_obey_rules() || event.saga_id.empty()) return false;
  const auto* undo = part.declared().find_step(steps.front()->declared->compensated_by);
  const auto shares_stream = [&](const std::string& type) {
    return part.event_type(type).context == part.event_type(event.type).context;
  };
  if (undo == nullptr || !undo->null_safe || undo->start == contract::Start::all_of ||
      !part.rules().distant_steps(*undo).empty() || std::ranges::none_of(undo->triggers, shares_stream))
    return false;
  const auto cancels = [&](const WaitingMessage& row) {
    const auto later = event_of(row);
    return later.saga_id == event.saga_id && std::ranges::count(undo->triggers, later.type) > 0 &&
           Scope::of(event.traceparent).is_within(Scope::of(later.traceparent));
  };
  return std::ranges::any_of(
             transaction.pending().following(part.name(), {{message.stream, message.version}}, max_messages),
             cancels) &&
         !has_standing_call(transaction, event.saga_id, message);
}

void SupersededMessages::release(bool some_are_stuck, bool some_wait_behind) {
  constexpr std::size_t page = 100;
  const auto& context = engine_.context();
  const auto& name = context.part.name();
  const bool may_block_commands =
      some_wait_behind && std::ranges::any_of(context.part.declared().steps, &contract::Step::is_commanded);
  if (!some_are_stuck && !may_block_commands) return;
  const auto pending =
      context.store.begin()->pending().look(name, {.stuck = !may_block_commands, .after = after_}, page);
  if (pending.empty() && !std::exchange(after_, {}).second.empty()) return release(some_are_stuck, some_wait_behind);
  if (!pending.empty()) after_ = {pending.back().first_failed_at, pending.back().message_id};
  for (const auto& seen : pending) {
    if (seen.attempts == 0 && !seen.stuck) continue;
    const auto transaction = context.store.begin();
    const auto compensation = superseding_command(context.part, *transaction, seen, context.clock.now());
    if (released_.find(seen.message_id + compensation) != nullptr) continue;
    if (compensation.empty() && (!seen.stuck || !is_superseded(*transaction, seen))) continue;
    auto message = transaction->pending().find_waiting(name, seen.message_id);
    if (!message || message->attempts != seen.attempts || message->due_at != seen.due_at) continue;
    message->state = Waiting::retry;
    message->due_at = TimePoint{};
    transaction->pending().put_waiting(name, std::span(&*message, 1));
    transaction->commit();
    released_.put(seen.message_id + compensation, true);
  }
}

bool SupersededMessages::is_superseded(Transaction& transaction, const WaitingMessage& message) const try {
  const auto& part = engine_.context().part;
  // Reading the message or its aggregate could end the process again.
  if (message.step.empty() || message.waits_for == WaitsFor::crash_fix || is_import(message.message)) return false;
  const auto event = to_event(message.message);
  OpenTransaction database(transaction);
  bool has_step = false;
  for (const auto& trigger : part.read(event.type, event.payload))
    for (const auto* step : part.started_by(std::string(trigger->GetTypeName()))) {
      if (!(part.steps_obey_rules() || step->has_asked_rules) || !part.rules().need_facts(*step->declared))
        return false;
      const Cause cause{.key = part.key_for(*step, *trigger, event.stream.key),
                        .saga_id = event.saga_id,
                        .traceparent = event.traceparent};
      SagaFacts facts;
      facts.skip_to(std::numeric_limits<std::uint64_t>::max());  // so it reads this saga's events alone
      CallJournal journal;
      if (!StepAdmission({part, *step->declared, cause, database, journal}, facts).is_forbidden()) return false;
      has_step = true;
    }
  return has_step && !has_standing_call(transaction, event.saga_id, message);
} catch (...) {
  return false;  // an upcaster may throw anything, and the message then needs its operator
}

}  // namespace quadrille::runtime
