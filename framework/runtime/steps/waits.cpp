#include "runtime/steps/waits.hpp"

#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/scope.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

bool is_correlation_value(const std::string& value) { return is_key(value) && value.size() <= longest_header; }

/// Whether the participant's own steps and timers lead from an event to one that the step waits for.
bool leads_to_wait(const Part& part, const contract::Step& step, const std::string& event,
                   std::set<std::string>& seen) {
  if (std::ranges::count(step.continues, event) > 0) return true;
  if (part.event_type(event).is_end() || !seen.insert(event).second) return false;
  return std::ranges::any_of(part.declared().steps, [&](const contract::Step& next) {
    const auto* arming = next.timeout ? part.declared().find_step(next.timeout->armed_by) : nullptr;
    return std::ranges::count(arming != nullptr ? arming->emits() : next.triggers, event) > 0 &&
           std::ranges::any_of(next.emits(), [&](const auto& name) { return leads_to_wait(part, step, name, seen); });
  });
}

bool begins_a_round(const Part& part, const contract::Step& step, const contract::Step& rival,
                    const std::string& event) {
  std::set<std::string> seen;
  return !part.event_type(event).is_end() && event != rival.loop_exit() &&
         (rival.bound || rival.perpetual || leads_to_wait(part, step, event, seen));
}

/// What the events of the step and of its rivals do to an open wait.
std::map<std::string, Wait::State> wait_endings(const Part& part, const contract::Step& step) {
  std::map<std::string, Wait::State> endings;
  for (const auto& name : step.emits()) endings[name] = Wait::State::answered;
  for (const auto& other : part.declared().steps)
    for (const auto& name : other.emits())
      if (&other != &step && (other.is_rival_of(step) || part.event_type(name).is_end()))
        endings[name] = begins_a_round(part, step, other, name) ? Wait::State::paused : Wait::State::over;
  return endings;
}

}  // namespace

std::optional<std::string> waiting_aggregate(const PlannedStep& step, Transaction& transaction,
                                             const std::string& value) {
  if (!is_correlation_value(value)) return std::nullopt;
  return step.correlation.empty() ? value : transaction.sagas().correlated_key(step.correlation, value);
}

Wait find_wait(const Part& part, const PlannedStep& step, Transaction& transaction, const std::string& key,
               const std::string& value) {
  const auto& declared = *step.declared;
  const auto endings = wait_endings(part, declared);
  const auto emitted = declared.emits();
  const auto stream = part.stream_of(key);
  auto histories = transaction.events().load(std::span(&stream, 1));
  // Without a correlation value, the command is for the newest saga of the aggregate.
  const bool by_key =
      step.correlation.empty() && !declared.wait_is_inferred && declared.start == contract::Start::command;
  Wait wait;
  std::map<std::string, std::set<std::string>> runs;  // by saga: the causes of the step's events
  for (const auto& event : histories[stream])
    for (const auto& message : part.read(event.type, event.payload)) {
      const std::string type(message->GetTypeName());
      if (std::ranges::count(emitted, type) > 0) runs[event.saga_id].insert(event.causation_id);
      const auto* known = by_key ? part.model().find_event(type) : nullptr;
      const Cause cause{key, event.saga_id, event.id, event.hops, event.traceparent};
      const bool pending = wait.state == Wait::State::open || wait.state == Wait::State::paused;
      if (std::ranges::count(declared.continues, type) > 0 &&
          (step.correlation.empty() || string_field(*message, step.correlation) == value)) {
        wait = {Wait::State::open, cause, ""};
      } else if (pending && event.saga_id == wait.cause.saga_id && endings.contains(type) &&
                 wait.cause.traceparent.find(Scope::of(event.traceparent).item_text()) != std::string::npos) {
        // After a pause, the step can only have run for the correlation value of a later round.
        const bool superseded = wait.state == Wait::State::paused && endings.at(type) == Wait::State::answered;
        wait.state = superseded ? Wait::State::over : endings.at(type);
        wait.ended_by = message->GetDescriptor()->name();
      } else if (known != nullptr && known->has_role(v1::SagaRole::START)) {
        if (!pending && event.saga_id != wait.cause.saga_id) wait = {};
      } else if (known != nullptr && known->is_end() && wait.state == Wait::State::unknown) {
        wait = {Wait::State::over, cause, known->short_name};
      }
    }
  // After each repetition of a command, the steps that follow get idempotency keys of their own.
  if (const auto count = runs[wait.cause.saga_id].size(); count > 0 && declared.start == contract::Start::command) {
    wait.cause.hops = 0;
    auto scope = Scope::of(wait.cause.traceparent);
    scope.set_repetitions(declared.full_name(), static_cast<std::uint32_t>(count));
    wait.cause.traceparent = scope.into(wait.cause.traceparent);
  }
  return wait;
}

void store_correlations(const Part& part, StepDatabase& database, const google::protobuf::Message& event,
                        const std::string& key) {
  for (const auto& field : part.correlation_fields(std::string(event.GetDescriptor()->full_name()))) {
    const auto value = string_field(event, field);
    const auto what = "correlation field " + field + " of " + std::string(event.GetDescriptor()->name());
    if (!is_correlation_value(value))
      throw Error(Disposition::park, what + " must have 1 to 1000 bytes of text, without spaces at its ends",
                  ReasonClass::contract);
    if (!database.query([&](Transaction& transaction) { return transaction.sagas().correlate(field, value, key); }))
      throw Error(Disposition::park, what + " has a value that another aggregate uses; make it unique",
                  ReasonClass::contract);
  }
}

}  // namespace quadrille::runtime
