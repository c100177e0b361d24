// The part of StepRunner that withdraws what a step waits for. The step that ends the wait makes the first try, and a
// timer makes the others, so that the saga ends on time.
#include "contract/later_results.hpp"
#include "runtime/steps/personal_text.hpp"
#include "runtime/steps/step_runner.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// `outcome` is an event, or a message that holds events.
bool ends_wait(const Part& part, const google::protobuf::Message& outcome, const contract::Step& finisher) {
  const std::string type(outcome.GetTypeName());
  if (part.model().find_event(type) != nullptr) return part.rules().decides(type, finisher);
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  outcome.GetReflection()->ListFields(outcome, &fields);
  return std::ranges::any_of(fields, [&](const auto* field) {
    const auto* event = field->message_type();
    return event != nullptr && part.rules().decides(std::string(event->full_name()), finisher);
  });
}

}  // namespace

void StepRunner::withdraw_pending(const detail::StepCode& code, const Message* outcome) {
  for (const auto* pending : admission_.ruling().to_withdraw)
    for (const auto& finisher : run_.part.declared().steps) {
      if (!code.withdraw || finisher.finishes.empty() || finisher.continues.front() != pending->type->name) continue;
      const bool undoes = finisher.compensated_by == run_.step.name;
      if (outcome == nullptr ? undoes : !undoes && ends_wait(run_.part, *outcome, finisher))
        withdraw(code, run_.part.step(finisher.name), *pending);
    }
}

void StepRunner::retry_withdrawal(const detail::StepCode& code) {
  const auto* finisher = contract::finisher_of(run_.part.declared(), run_.step);
  for (const auto& fact : admission_.facts())
    if (fact.id == run_.cause.id && finisher != nullptr && code.withdraw)
      return withdraw(code, run_.part.step(finisher->name), fact);
  throw Error(Disposition::park,
              "this program cannot withdraw the event " + run_.cause.id + " of step " + run_.step.name +
                  "; withdraw it at the provider, and resolve the saga",
              ReasonClass::contract);
}

void StepRunner::withdraw(const detail::StepCode& code, const PlannedStep& finisher, const history::Fact& pending) {
  using enum StepCalls::Withdrawn;
  constexpr std::chrono::milliseconds first_pause{1000};
  const auto& cause = run_.cause;
  const auto event = run_.part.parse(pending.type->name, pending.payload);
  Deadline timer{.id = withdrawal_timer_id(pending.id),
                 .step = withdrawal_of(finisher.declared->finishes),
                 .key = cause.key,
                 .saga_id = cause.saga_id,
                 .causation_id = pending.id,
                 .traceparent = cause.traceparent};
  // The call that has lost its answer is listed already.
  const bool lacks_reference = !finisher.correlation.empty() && string_field(*event, finisher.correlation).empty();
  const auto earlier_calls = begun_calls_;
  if (!cause.withdraws) run_.database.begin_tentative();
  is_withdrawing_ = true;
  calls_.withdraw(timer, [&] {
    try {
      code.withdraw(finisher.index, *event);
      return done;
    } catch (const std::exception& error) {
      const auto* known = dynamic_cast<const Error*>(&error);
      const bool is_final = known != nullptr && known->disposition() == Disposition::park &&
                            known->reason_class() != ReasonClass::configuration;
      const bool is_refused = is_final && (begun_calls_ > earlier_calls || lacks_reference);
      if (calls_.is_stopped() || has_database_error_ || (cause.withdraws && !is_refused)) throw;
      if (is_refused && (cause.is_paid || lacks_reference)) return done;
      log(detail::LogLevel::warn,
          "the withdrawal of " + pending.type->short_name +
              (is_refused ? " was refused, and `quadrille calls list` shows it until the result arrives: "
                          : " is tried again later: ") +
              without_personal(error.what(), *event));
      if (cause.is_scenario) return done;  // it has no later runs
      if (is_refused) return refused;
      run_.database.discard_changes();
      has_undone_withdrawal_ = true;
      timer.due_at = run_.now + (known == nullptr ? first_pause : std::max(first_pause, known->retry_after()));
      return later;
    }
  });
  is_withdrawing_ = false;
}

}  // namespace quadrille::runtime
