#include "runtime/waits/withdrawals.hpp"

#include "contract/later_results.hpp"
#include "core/utf8.hpp"
#include "core/uuid.hpp"
#include "core/withdrawal.hpp"
#include "runtime/calls/proof_of_result.hpp"
#include "runtime/steps/personal_text.hpp"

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

/// `error` is null for an exception that is no Error. A wrong setting can be repaired, so that is not final.
bool is_final(const Error* error) {
  if (error == nullptr || error->disposition() != Disposition::park) return false;
  return error->reason_class() != ReasonClass::configuration;
}

/// The waiting step has lost the answer that had the provider's reference.
bool lacks_reference(const PlannedStep& finisher, const google::protobuf::Message& pending) {
  return !finisher.correlation.empty() && string_field(pending, finisher.correlation).empty();
}

WaitingMessage retry_for(const PlannedStep& finisher, const history::Fact& pending, const StepCalls::Run& run) {
  const Deadline timer{.id = name_uuid(withdrawal_of(pending.id)),
                       .step = finisher.declared->finishes,
                       .key = run.cause.key,
                       .saga_id = run.cause.saga_id,
                       .causation_id = pending.id,
                       .traceparent = run.cause.traceparent,
                       .due_at = run.now};
  return pending_timer(timer, PendingKind::withdrawal, run.now);
}

}  // namespace

std::vector<Withdrawals::Awaited> Withdrawals::awaited() const {
  std::vector<Awaited> all;
  for (const auto* pending : admission_.ruling().to_withdraw)
    for (const auto& finisher : run_.part.declared().steps)
      if (!finisher.finishes.empty() && finisher.continues.front() == pending->type->name)
        all.push_back({&finisher, pending});
  return all;
}

bool Withdrawals::needs_confirmation() const {
  return std::ranges::any_of(awaited(), [](const Awaited& one) { return contract::is_irreversible(*one.finisher); });
}

void Withdrawals::before_compensation(const detail::StepCode& code) {
  for (const auto& [finisher, pending] : awaited())
    if (code.withdraw && finisher->compensated_by == run_.step.name)
      withdraw(code, run_.part.step(finisher->name), *pending);
}

bool Withdrawals::after_rival(const detail::StepCode& code, const google::protobuf::Message& outcome) {
  auto ended = awaited();
  std::erase_if(ended, [&](const Awaited& one) {
    return !code.withdraw || one.finisher->compensated_by == run_.step.name ||
           !ends_wait(run_.part, outcome, *one.finisher);
  });
  for (const auto& one : ended)
    if (contract::is_irreversible(*one.finisher) && !confirm(code, one)) return false;
  for (const auto& one : ended)
    if (!contract::is_irreversible(*one.finisher)) withdraw(code, run_.part.step(one.finisher->name), *one.pending);
  return true;
}

bool Withdrawals::confirm(const detail::StepCode& code, const Awaited& one) {
  const auto& finisher = run_.part.step(one.finisher->name);
  const auto event = run_.part.parse(one.pending->type->name, one.pending->payload);
  if (lacks_reference(finisher, *event)) return false;
  bool is_confirmed = false;
  const auto earlier_calls = notes_.begun_calls;
  const bool was_closed = is_closed(*one.pending);
  const auto earlier_changes = notes_.closing_changes;
  is_running_ = notes_.has_code = true;
  calls_.withdraw(retry_for(finisher, *one.pending, run_), [&] {
    try {
      code.withdraw(finisher.index, *event);
      is_confirmed = notes_.has_code;
    } catch (const Error& error) {
      const bool may_have_withdrawn = notes_.begun_calls > earlier_calls + 1;  // only an operator can tell
      if (calls_.is_stopped() || notes_.has_database_error || !is_final(&error) || may_have_withdrawn) throw;
      runner_.log(detail::LogLevel::warn,
                  "the withdrawal of " + one.pending->type->short_name +
                      " was refused, so the saga waits for its result: " + without_personal(error.what(), *event));
    }
    return StepCalls::Withdrawn::done;  // nothing is owed either way
  });
  is_running_ = false;
  if (is_confirmed && !was_closed && notes_.closing_changes > earlier_changes) note_closed(*one.pending);
  return is_confirmed;
}

bool Withdrawals::is_closed(const history::Fact& pending) const {
  bool has_proof = false;
  if (!run_.cause.is_scenario)
    run_.database.read([&](Transaction& transaction) { has_proof = has_proof_of_closing(transaction, pending.id); });
  return has_proof;
}

void Withdrawals::note_closed(const history::Fact& pending) const {
  if (!run_.cause.is_scenario) write_proof_of_closing(run_.database, pending.id);
}

void Withdrawals::retry(const detail::StepCode& code) {
  const auto* finisher = contract::finisher_of(run_.part.declared(), run_.step);
  for (const auto& fact : admission_.facts())
    if (fact.id == run_.cause.id && finisher != nullptr && code.withdraw)
      return withdraw(code, run_.part.step(finisher->name), fact);
  throw Error(Disposition::park,
              "this program cannot withdraw the event " + run_.cause.id + " of step " + run_.step.name +
                  "; withdraw it at the provider, and resolve the saga",
              ReasonClass::contract);
}

void Withdrawals::withdraw(const detail::StepCode& code, const PlannedStep& finisher, const history::Fact& pending) {
  const auto& cause = run_.cause;
  const auto event = run_.part.parse(pending.type->name, pending.payload);
  Try current{.pending = pending,
              .event = *event,
              .retry = retry_for(finisher, pending, run_),
              .lacks_reference = lacks_reference(finisher, *event),
              .earlier_calls = notes_.begun_calls};
  // After a late failure, a retry only finishes its calls.
  const bool was_closed = is_closed(pending);
  // The first try runs within another step, which commits even if the try's own changes are undone.
  if (!cause.withdraws || was_closed) run_.database.begin_tentative();
  const auto earlier_changes = notes_.closing_changes;
  auto how = StepCalls::Withdrawn::done;
  is_running_ = true;
  calls_.withdraw(current.retry, [&] {
    try {
      code.withdraw(finisher.index, *event);
    } catch (const std::exception& error) {
      how = after_error(error, current);
    }
    return how;
  });
  if (was_closed) {
    run_.database.discard_changes();
    was_undone_ = true;
  } else if (how != StepCalls::Withdrawn::later && notes_.closing_changes > earlier_changes) {
    note_closed(pending);
  }
  is_running_ = false;
}

StepCalls::Withdrawn Withdrawals::after_error(const std::exception& error, Try& current) {
  using enum StepCalls::Withdrawn;
  constexpr std::chrono::milliseconds first_pause{1000};
  const auto& cause = run_.cause;
  if (calls_.is_stopped() || notes_.has_database_error) throw;  // the error is not the provider's
  const auto* known = dynamic_cast<const Error*>(&error);
  const bool has_asked_provider = notes_.begun_calls > current.earlier_calls;
  const bool is_refused = is_final(known) && (has_asked_provider || current.lacks_reference);
  if (cause.withdraws && !is_refused) throw;  // the retry policy takes over
  // No one has to look after the refusal if the success has arrived, or if the lost call is listed already.
  if (is_refused && (cause.is_paid || current.lacks_reference)) return done;

  runner_.log(detail::LogLevel::warn,
              "the withdrawal of " + current.pending.type->short_name +
                  (is_refused ? " was refused, and `quadrille calls list` shows it until the result arrives: "
                              : " is tried again later: ") +
                  without_personal(error.what(), current.event));
  if (cause.is_scenario) return done;  // it has no later runs
  if (is_refused) return refused;
  run_.database.discard_changes();
  was_undone_ = true;
  current.retry.attempts = 1;
  current.retry.waits_for = WaitsFor::retry;
  current.retry.reason = to_text(without_personal(error.what(), current.event));
  current.retry.due_at = run_.now + (known == nullptr ? first_pause : std::max(first_pause, known->retry_after()));
  return later;
}

}  // namespace quadrille::runtime
