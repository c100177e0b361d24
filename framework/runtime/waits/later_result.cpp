#include "runtime/waits/later_result.hpp"

#include "contract/key_field.hpp"
#include "contract/orchestration.hpp"
#include "quadrille/history.hpp"
#include "runtime/calls/proof_of_result.hpp"

#include <algorithm>
#include <map>
#include <utility>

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

/// Compares each event with the recorded one of its type. If there is no such pair, the outcome is another one.
std::string objection_to_events(RepeatedNotice& repeated, std::span<google::protobuf::Message* const> events,
                                std::span<const history::Fact> success) {
  std::map<std::string, const google::protobuf::Message*> last_of_type;
  for (const auto* event : events) last_of_type[std::string(event->GetTypeName())] = event;
  auto objection = events.empty() ? "" : repeated.objection_to(*events.front());
  for (const auto& recorded : success) {
    const auto event = last_of_type.find(recorded.type->name);
    if (event == last_of_type.end()) continue;
    repeated.compare_with(&recorded);
    objection = repeated.objection_to(*event->second);
    if (!objection.empty()) break;
  }
  return objection;
}

std::vector<CallRecord> of_other_jobs(std::vector<CallRecord> calls, const CallJournal& journal) {
  std::erase_if(calls, [&](const CallRecord& call) { return call.job == journal.calls.job; });
  return calls;
}

std::vector<CallRecord> calls_of_this_attempt(const CallJournal& journal) {
  std::vector<CallRecord> calls;
  calls.reserve(journal.reached.size());
  for (const auto index : journal.reached) calls.push_back(journal.calls.records.at(index));
  return calls;
}

bool has_fields_besides_key(const google::protobuf::Message& notice) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  notice.GetReflection()->ListFields(notice, &fields);
  return fields.size() > 1;
}

/// The usual notice of a payment that has succeeded at once finds no pending event in the state, and needs none.
MessagePtr run_discarded(const LaterResult::Code& code) {
  struct Mark {
    bool before = std::exchange(detail::is_in_discarded_run, true);
    ~Mark() { detail::is_in_discarded_run = before; }
  } const mark;
  return code();
}

}  // namespace

LaterResult::Ending LaterResult::run_after_wait(const Message& notice, const Code& code) {
  has_begun_ = true;
  const bool is_first = !has_result(run_, admission_);
  run_.database.begin_tentative();
  Ending ending;
  if (admission_.verdict() == StepAdmission::Verdict::forbidden) {
    // The step may record nothing more, so its run only shows whether the notice contradicts the result.
    ending.objection = compare(notice, code);
    discard_run();
  } else if (is_first) {
    // No result is known, so there is nothing to repeat. Programs close the row of a cancelled payment with its first
    // failure, so those changes commit.
    old_answers_.emplace(std::vector<CallRecord>());
    ending.late_success = run_for_late_result(notice, code);
  } else if (repeats_failure(notice, code)) {
    discard_run();
  } else {
    // A failure is known. Only a success is news, and a further failure must leave nothing behind. A step that returns
    // `already_recorded` has brought no result at all, and keeps its changes as it would during the wait.
    ending.late_success = run_for_late_result(notice, code);
    if (!ending.late_success && !notes_.has_nothing_new) discard_run();
  }
  // The provider has reported the result, so an operator no longer has to look after a withdrawal that it has refused.
  if (is_first && !notes_.has_nothing_new) calls_.close_withdrawal();
  const bool seems_to_repeat = !is_first && !ending.late_success && ending.objection.empty();
  if (seems_to_repeat) ending.objection = doubt_about_old_answers(notice);
  if (!ending.objection.empty()) discard_run();
  return ending;
}

bool LaterResult::repeats_success() {
  if (run_.cause.earlier_success) return true;
  return only_compares() && admission_.verdict() == StepAdmission::Verdict::forbidden;
}

bool LaterResult::intercept(detail::OutsideCall& call) {
  if (!has_begun_) return false;
  if (answer_from_earlier_run(call)) return true;
  if (only_compares())
    throw Error(Disposition::park,
                "step " + run_.step.name +
                    " would make a call after its wait has ended, and no earlier run has made that call; let it take "
                    "its state, and return step.already_recorded() for a repeated notice",
                ReasonClass::contract);
  check_is_owed(call);
  return false;
}

std::vector<CallRecord> LaterResult::calls_of_wait() const {
  const auto* immediate = admission_.ruling().immediate;
  const auto is_of_wait = [&](const CallRecord& made) {
    if (made.step == run_.step.name) return made.cause_id == run_.cause.id;
    return immediate != nullptr && made.step == run_.step.finishes && made.cause_id == immediate->cause_id;
  };
  auto calls = calls_.of_other_jobs();
  std::erase_if(calls, std::not_fn(is_of_wait));
  return calls;
}

void LaterResult::discard_run() {
  run_.database.discard_changes();
  is_discarded_ = true;
}

bool LaterResult::repeats_failure(const Message& notice, const Code& code) {
  auto shared = calls_of_wait();
  if (shared.empty()) return false;
  try {
    const bool is_news = !compare(notice, code).empty();
    const bool has_result = !notes_.has_nothing_new;  // `already_recorded` is none, and so repeats none
    if (has_result && !is_news) return true;
    if (is_news) shared.clear();  // news must not rest on the answers of a failed run
  } catch (const Error& error) {
    if (error.disposition() != Disposition::park || notes_.has_database_error) throw;
    // The step wants a call that no earlier run has made, so this is a new run of it, and must not get the answers of
    // its own earlier ones. Those of the waiting step stay, so that its calls are not made twice.
    std::erase_if(shared, [this](const CallRecord& made) { return made.step == run_.step.name; });
  }
  run_.database.discard_changes();
  repeated_.reset();
  notes_.has_nothing_new = false;
  old_answers_.emplace(std::move(shared));
  return false;
}

MessagePtr LaterResult::run_for_late_result(const Message& notice, const Code& code) {
  MessagePtr outcome;
  // A repeated failure may meet the rows of the first one, or find no pending event. A success must not be lost in
  // that way.
  const auto is_only_a_failure = [&] {
    discard_run();
    if (!compare(notice, code).empty()) return false;
    discard_run();
    return true;
  };
  try {
    outcome = code();
  } catch (const SqlError&) {
    if (is_only_a_failure()) return nullptr;
    throw;
  } catch (const detail::AbsentEvent&) {
    if (is_only_a_failure()) return nullptr;
    throw;
  }
  auto success = notes_.has_nothing_new ? nullptr : as_late(std::move(outcome));
  if (!success || !old_answers_) return success;
  const auto skipped = of_other_jobs(old_answers_->given(), run_.journal);
  if (skipped.empty()) return success;
  // A success must not rest on the calls of a failed run, so the step runs once more and makes those too.
  run_.database.discard_changes();
  old_answers_.emplace(calls_of_this_attempt(run_.journal));
  auto& requests = owed_requests_.emplace();
  for (const auto& call : skipped) requests.insert(call.request);
  return run_for_late_result(notice, code);
}

bool LaterResult::needs_inquiry(const Message& notice) const {
  if (has_fields_besides_key(notice)) return false;
  const auto is_used = [](const auto& use) { return *use; };
  return has_read_from_provider_ || std::ranges::any_of(uses_of_own_answers_, is_used);
}

void LaterResult::check_is_owed(const detail::OutsideCall& call) const {
  if (!owed_requests_ || owed_requests_->contains(StepCalls::stored_request(call.request))) return;
  // A capture with another session id would be a second capture.
  throw Error(Disposition::park,
              "step " + run_.step.name +
                  " has found a late success with the stored answer of another run's call, and " +
                  "would now repeat a call with other values; check the payment at the provider, reverse it by hand, " +
                  "and discard the notice",
              ReasonClass::business);
}

std::string LaterResult::doubt_about_old_answers(const Message& notice) {
  if (!old_answers_) return {};
  const auto used = of_other_jobs(old_answers_->used(), run_.journal);
  if (used.empty()) return {};
  // A provider usually sends one notice for a result that has come at once. That one is expected, and needs no
  // operator, but finding it out takes a query. So the facts that are at hand are tried first.
  UseOfOldAnswer use{.follows_success = repeats_success(),
                     .has_fresh_input = has_fields_besides_key(notice) || has_read_from_provider_};
  if (counts_as_repetition(use)) return {};
  use.is_usual_notice = std::ranges::count(used, run_.step.name, &CallRecord::step) == 0;
  run_.database.read([&](Transaction& transaction) {
    if (has_proof_of_result(transaction, run_.cause.id)) use.is_usual_notice = false;
  });
  if (counts_as_repetition(use)) {
    calls_.close_withdrawal();  // stores the proof, so the next notice is no longer the usual one
    return {};
  }
  return "its result would rest on the stored answer of the call " + used.front().key() +
         ", which may be out of date (if that call only asks for a status, give it `only_reads` or use step.read)";
}

std::string LaterResult::compare(const Message& notice, const Code& code) {
  auto& repeated = repeated_.emplace(run_.part, run_.step, notice, admission_.ruling().because);
  old_answers_.reset();
  try {
    const auto outcome = run_discarded(code);
    return notes_.has_nothing_new ? "" : repeated.objection_to(detail::unwrapped(*outcome));
  } catch (const std::exception&) {
    if (!repeated.explains_failure()) throw;
    return repeated.objection_by_fields();
  }
}

std::string LaterResult::compare_with_success(const Message& notice, const Code& code) {
  has_begun_ = true;
  run_.database.begin_tentative();
  const auto& events = run_.cause.earlier_success->events;
  auto& repeated = repeated_.emplace(run_.part, run_.step, notice, &events.back());
  const auto outcome = run_discarded(code);
  std::string objection;
  if (!notes_.has_nothing_new)
    objection = objection_to_events(repeated, run_.part.events_of(run_.part.step(run_.step.name), *outcome), events);
  if (objection.empty()) objection = doubt_about_old_answers(notice);
  discard_run();
  return objection;
}

bool LaterResult::answer_from_earlier_run(detail::OutsideCall& call) {
  if (!old_answers_) {
    auto calls = calls_of_wait();
    const auto& own = run_.journal.calls.records;
    if (is_discarded_ || admission_.is_forbidden()) calls.insert(calls.begin(), own.begin(), own.end());
    old_answers_.emplace(std::move(calls));
  }
  if (old_answers_->answer(call)) return true;
  const bool may_differ = repeated_ && (repeated_->has_read() || !repeats_success());
  return may_differ && old_answers_->answer_similar(call);
}

MessagePtr LaterResult::as_late(MessagePtr outcome) const {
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

}  // namespace quadrille::runtime
