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

/// The triggers of the compensations that make the step needless.
std::set<std::string> undoing_events(const Part& part, const contract::Step& step) {
  std::set<std::string> types;
  for (const auto& undo : part.declared().steps)
    // An orchestrator that sends any compensation no longer awaits the reply.
    if (step.is_commanded ? undo.kind == v1::COMPENSATION
                          : undo.name == step.compensated_by && undo.null_safe && undo.start != contract::Start::all_of)
      types.insert(undo.triggers.begin(), undo.triggers.end());
  return types;
}

/// After an earlier run of the step, the pivot may have passed. After its compensation, the saga rules decide.
bool has_history(const Part& part, Transaction& transaction, const contract::Step& step, const std::string& saga_id) {
  const auto* undo = part.declared().find_step(step.compensated_by);
  return std::ranges::any_of(events_of_saga(transaction, saga_id), [&](const Event& event) {
    if (std::ranges::count(step.emits(), event.type) > 0)
      return step.kind != v1::PIVOT || !part.event_type(event.type).failure;
    return part.upcasts(event.type) || (undo != nullptr && std::ranges::count(undo->emits(), event.type) > 0);
  });
}

bool may_be_skipped(const Part& part, const PlannedStep& step, const std::string& trigger) {
  // A compensation on another aggregate waits for the outcome of its step.
  const auto* undo = part.declared().find_step(step.declared->compensated_by);
  if (step.is_compensation() || (undo != nullptr && !part.rules().distant_steps(*undo).empty())) return false;
  if (step.declared->is_commanded)
    return part.event_type(trigger).command_to == part.name() && (part.steps_obey_rules() || step.has_asked_rules);
  return part.steps_obey_rules() && (!step.cancelled_by.empty() || (undo != nullptr && undo->null_safe));
}

}  // namespace

std::string superseding_message(const Part& part, Transaction& transaction, const WaitingMessage& message,
                                const LaterMessages& later, TimePoint now) {
  const auto event = event_of(message);
  const auto& steps = part.started_by(event.type);
  if (steps.empty() || event.saga_id.empty() ||
      !std::ranges::all_of(steps, [&](const auto* step) { return may_be_skipped(part, *step, event.type); }))
    return {};
  auto newest = has_timed_out(part, event, now) ? message.message_id : "";
  for (const auto& row : later()) {
    if (row.stream != message.stream || row.version <= message.version || row.saga_id != event.saga_id) continue;
    const auto next = event_of(row);
    const auto is_cancelled = [&](const PlannedStep* step) {
      if (!step->declared->is_commanded && !Scope::of(event.traceparent).is_within(Scope::of(next.traceparent)))
        return false;
      return undoing_events(part, *step->declared).contains(next.type) ||
             (step->cancelled_by.contains(next.type) &&
              !has_history(part, transaction, *step->declared, event.saga_id));
    };
    if (std::ranges::all_of(steps, is_cancelled)) newest = row.message_id;
  }
  return newest.empty() || has_standing_call(transaction, event.saga_id, message) ? "" : newest;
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
    std::vector<WaitingMessage> behind;
    const auto later = [&]() -> std::span<const WaitingMessage> {
      return behind = transaction->pending().following(name, {{seen.stream, seen.version}}, max_later_messages);
    };
    const auto compensation = superseding_message(context.part, *transaction, seen, later, context.clock.now());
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
