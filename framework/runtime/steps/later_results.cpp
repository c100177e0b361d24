// The part of StepRunner that concerns steps whose result comes later.
#include "contract/key_field.hpp"
#include "contract/orchestration.hpp"
#include "runtime/calls/proof_of_result.hpp"
#include "runtime/steps/step_runner.hpp"

#include <algorithm>
#include <iterator>

namespace quadrille::runtime {
namespace {

/// The waiting step or an earlier notice has returned a success or a failure for this wait.
bool has_result(const StepCalls::Run& run, const StepAdmission& admission) {
  const auto is_its_result = [&](const history::Fact& fact) {
    return fact.step == &run.step && fact.cause_id == run.cause.id;
  };
  if (admission.ruling().immediate != nullptr || std::ranges::any_of(admission.facts(), is_its_result)) return true;
  bool is_proven = false;
  run.database.read([&](Transaction& transaction) { is_proven = has_proof_of_result(transaction, run.cause.id); });
  return is_proven;
}

/// The calls of the earlier notices of this wait, and of a result that has come at once.
std::vector<CallRecord> calls_of_wait(StepRunner& runner) {
  const auto& run = runner.context();
  const auto* immediate = runner.admission().ruling().immediate;
  auto calls = runner.calls().of_other_jobs();
  std::erase_if(calls, [&](const CallRecord& made) {
    if (made.step == run.step.name) return made.cause_id != run.cause.id;
    return immediate == nullptr || made.step != run.step.finishes || made.cause_id != immediate->cause_id;
  });
  return calls;
}

}  // namespace

MessagePtr StepRunner::run_after_wait(const Message& notice, const std::function<MessagePtr()>& code) {
  const bool is_first = !has_result(run_, admission_);
  const auto discard = [this] {
    run_.database.discard_changes();
    is_discarded_ = true;
  };
  // A trial run that sends nothing tells a repetition from news, which must make its own calls.
  const auto repeats_failure = [&] {
    auto shared = calls_of_wait(*this);
    if (shared.empty()) return false;
    try {
      if (!compare(notice, code).empty())
        shared.clear();
      else if (!has_nothing_new_)
        return true;
    } catch (const Error& error) {
      if (error.disposition() != Disposition::park || has_database_error_) throw;
      // It has a new call. So may the usual notice of an immediate failure, which runs another function.
      std::erase_if(shared, [this](const CallRecord& made) { return made.step == run_.step.name; });
    }
    run_.database.discard_changes();
    repeated_.reset();
    has_nothing_new_ = false;
    earlier_calls_ = std::move(shared);
    return false;
  };
  run_.database.begin_tentative();
  MessagePtr success;
  if (admission_.verdict() == StepAdmission::Verdict::forbidden) {
    objection_ = compare(notice, code);
    discard();
  } else if (!is_first && repeats_failure()) {
    discard();
  } else {
    try {
      auto outcome = code();
      if (has_nothing_new_) return outcome;
      success = as_late(std::move(outcome));
      // Programs close the row of a cancelled payment with its first failure.
      if (!success && !is_first) discard();
    } catch (const SqlError&) {
      // A repeated failure may meet the rows of the first one. A success must not be lost in that way.
      discard();
      if (!compare(notice, code).empty()) throw;
      discard();
    }
  }
  if (is_first && !has_nothing_new_) calls_.close_withdrawal();
  return success;
}

std::string StepRunner::compare(const Message& notice, const std::function<MessagePtr()>& code) {
  auto& repeated = repeated_.emplace(run_.part, run_.step, notice, admission_.ruling().because);
  earlier_calls_.reset();
  try {
    const auto outcome = code();
    return has_nothing_new_ ? "" : repeated.objection_to(detail::unwrapped(*outcome));
  } catch (const std::exception&) {
    if (!repeated.explains_failure()) throw;
    return repeated.objection_by_fields();
  }
}

bool StepRunner::answer_from_earlier_run(detail::OutsideCall& call) {
  if (!earlier_calls_) {
    earlier_calls_ = calls_of_wait(*this);
    if (is_discarded_ || admission_.is_forbidden())
      std::ranges::copy(run_.journal.calls.records, std::back_inserter(*earlier_calls_));
  }
  const bool may_differ = repeated_ && (repeated_->has_read() || !admission_.is_forbidden());
  return StepCalls::take_answer(*earlier_calls_, call, false) ||
         (may_differ && StepCalls::take_answer(*earlier_calls_, call, true));
}

MessagePtr StepRunner::as_late(MessagePtr outcome) const {
  const auto& event = detail::unwrapped(*outcome);
  if (&event == outcome.get() || run_.part.event_type(std::string(event.GetTypeName())).failure) return nullptr;
  if (event.GetTypeName() == run_.step.late || !admission_.ruling().is_late) return outcome;
  MessagePtr converted(outcome->New());
  auto& late = *converted->GetReflection()->MutableMessage(
      converted.get(), contract::field_of_type(*converted->GetDescriptor(), run_.step.late));
  auto& result = *late.GetReflection()->MutableMessage(&late, late.GetDescriptor()->FindFieldByName("result"));
  result.CopyFrom(event);
  if (run_.part.key_of(result).empty()) run_.part.set_key(result, run_.cause.key);
  run_.part.set_key(late, run_.part.key_of(result));
  return converted;
}

void StepRunner::undo_late(const contract::Step& finisher, const Message& late, const detail::StepCode& code) {
  const auto& result = late.GetReflection()->GetMessage(late, late.GetDescriptor()->FindFieldByName("result"));
  if (const auto* compensation = run_.part.declared().find_step(finisher.compensated_by);
      compensation != nullptr && code.undo) {
    // The compensation's real trigger is another participant's event, which this one has not stored.
    const auto trigger = run_.part.parse(compensation->input, "");
    detail::copy_by_name(result, *trigger,
                         [](const auto& from, const auto& to) { return !detail::same_type(from, to); });
    if (const auto* reason = trigger->GetDescriptor()->FindFieldByName("reason");
        reason != nullptr && contract::can_be_key(*reason))
      trigger->GetReflection()->SetString(trigger.get(), reason, "arrived too late");
    for (const auto signature : {detail::Signature::undone_and_trigger, detail::Signature::undone}) {
      has_code_ = true;
      const auto outcome = code.undo(run_.part.step(compensation->name).index, signature, *trigger, result);
      if (!has_code_) continue;
      const std::string event(outcome ? detail::unwrapped(*outcome).GetDescriptor()->name() : "");
      if (std::ranges::count(compensation->open_events, event) > 0)
        throw NotYet("compensation " + compensation->name + " has returned " + event + " for a late success");
      return;
    }
  }
  throw Error(Disposition::park,
              std::string(result.GetDescriptor()->name()) + " arrived after its saga had gone on without it, and no " +
                  "compensation takes that event; write code for step " + run_.step.name +
                  " and retry, or reverse it by hand and discard this message",
              ReasonClass::business);
}

}  // namespace quadrille::runtime
