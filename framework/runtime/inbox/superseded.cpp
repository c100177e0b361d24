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

/// Whether the saga rules would skip `step` if `other` had run before it.
bool cancels(const Part& part, const contract::Step& other, const contract::Step& step) {
  if (other.start == contract::Start::all_of) return false;
  if (other.name == step.compensated_by) return other.null_safe;
  if (!other.passes_on || other.emits().size() != 1) return false;
  const auto event = other.emits().front();
  const bool refuses = step.kind == v1::PIVOT && step.is_rival_of(other) && part.event_type(event).failure &&
                       std::ranges::count(step.emits(), event) > 0 && part.rules().decides(event, step);
  return refuses || std::ranges::count(other.stops, step.name) > 0;
}

/// The steps that cancel all steps of this event, and whose triggers can be in its stream.
std::set<const contract::Step*> cancellers_of(const Part& part, const std::string& type, bool is_command) {
  const auto shares_stream = [&](const std::string& trigger) {
    return part.event_type(trigger).context == part.event_type(type).context;
  };
  std::set<const contract::Step*> found;
  for (const auto& other : part.declared().steps) {
    const auto is_cancelled = [&](const PlannedStep* step) { return cancels(part, other, *step->declared); };
    // An orchestrator that sends any compensation no longer awaits the reply.
    if (is_command ? part.step(other.name).is_compensation()
                   : std::ranges::any_of(other.triggers, shares_stream) &&
                         std::ranges::all_of(part.started_by(type), is_cancelled))
      found.insert(&other);
  }
  return found;
}

/// False if the cancellation concerns another item, or has already lost against an earlier round.
bool takes_effect(const Part& part, Transaction& transaction, const contract::Step& step, const Event& trigger,
                  const Event& cancelled) {
  const auto scope = Scope::of(trigger.traceparent);
  if (!Scope::of(cancelled.traceparent).is_within(scope)) return false;
  SagaFacts::Facts facts;
  for (const auto& event : events_of_saga(transaction, trigger.saga_id)) {
    auto fact = part.rules().fact_of(event.type, event.traceparent);
    if (!fact && part.upcasts(event.type)) return false;  // it may be a decision, and no upcaster runs in a batch
    if (fact) facts.push_back(std::move(*fact));
  }
  return part.rules().judge(step, scope, facts).forbids == history::Rule::none;
}

}  // namespace

std::string superseding_message(const Part& part, Transaction& transaction, const WaitingMessage& message,
                                TimePoint now) {
  constexpr std::size_t max_messages = 1000;
  const auto event = event_of(message);
  const auto& steps = part.started_by(event.type);
  if (steps.empty() || event.saga_id.empty()) return {};
  const bool is_command = part.event_type(event.type).command_to == part.name();
  const auto may_be_skipped = [&](const PlannedStep* step) {
    // A compensation on another aggregate waits for the outcome of its step.
    const auto* undo = part.declared().find_step(step->declared->compensated_by);
    if (undo != nullptr && !part.rules().distant_steps(*undo).empty()) return false;
    return step->declared->is_commanded == is_command && !step->is_compensation() &&
           (part.steps_obey_rules() || (is_command && step->has_asked_rules));
  };
  if (!std::ranges::all_of(steps, may_be_skipped)) return {};
  auto newest = is_command && has_timed_out(part, event, now) ? message.message_id : "";
  if (const auto cancellers = cancellers_of(part, event.type, is_command); !cancellers.empty())
    for (const auto& row :
         transaction.pending().following(part.name(), {{message.stream, message.version}}, max_messages)) {
      const auto later = event_of(row);
      for (const auto* step : part.started_by(later.type))
        if (later.saga_id == event.saga_id && cancellers.contains(step->declared) &&
            (is_command || takes_effect(part, transaction, *step->declared, later, event)))
          newest = row.message_id;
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
    const auto compensation = superseding_message(context.part, *transaction, seen, context.clock.now());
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
