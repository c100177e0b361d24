#include "runtime/waits/notice_run.hpp"

#include "contract/identity.hpp"
#include "contract/key_field.hpp"
#include "runtime/calls/proof_of_result.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

using history::WaitState;

/// The event itself, or the success that the step's late event holds.
google::protobuf::Message& success_in(const contract::Step& step, google::protobuf::Message& event) {
  if (event.GetTypeName() != step.late) return event;
  return *event.GetReflection()->MutableMessage(&event, event.GetDescriptor()->FindFieldByName("result"));
}

constexpr const char* mark_the_payment =
    "give its success a text field with [(quadrille.v1.field).payment = true] for the id that the reader returns";

/// The id by which a repetition differs from a second payment. The aggregate's own key is the same for both, so it
/// counts as no id.
std::string payment_id(const StepCalls::Run& run, const Meaning& meaning) {
  const auto has_payment_field = [&](const std::string& event) {
    return !contract::payment_field(run.part.model(), run.step, run.part.event_type(event)).empty();
  };
  const bool is_own_key = meaning.payment == run.cause.key && run.part.step(run.step.name).correlation.empty();
  return is_own_key && std::ranges::none_of(run.step.emits(), has_payment_field) ? "" : meaning.payment;
}

}  // namespace

NoticeRun::NoticeRun(const StepCalls::Run& run, const StepCalls& calls, StepAdmission& admission, Meaning meaning)
    : run_(run), meaning_(std::move(meaning)), payment_(payment_id(run, meaning_)) {
  const auto fails = [&](const std::string& event) { return run.part.event_type(event).failure; };
  facts_ = {.meaning = meaning_.kind,
            .wait = wait_state(admission),
            .has_failed = admission.ruling().has_failed,
            .has_result = admission.ruling().has_failed,
            .can_fail = std::ranges::any_of(run.step.emits(), fails),
            .can_be_late = !run.step.late.empty() && admission.verdict() == StepAdmission::Verdict::run,
            .has_made_call = calls.has_open_call(),
            .is_unclaimed = run.cause.is_unclaimed};
  facts_.is_known_success = is_known_success(admission);
  const bool may_run_late = facts_.can_be_late && facts_.wait != WaitState::open && !facts_.is_known_success;
  if (may_run_late && !facts_.has_result)
    run.database.read([&](Transaction& transaction) {
      facts_.has_result = has_proof_of_result(transaction, run.cause.id);
      facts_.is_closed = has_proof_of_closing(transaction, run.cause.id);
    });
  verdict_ = judge_notice(facts_);
}

WaitState NoticeRun::wait_state(StepAdmission& admission) const {
  if (run_.cause.ended_wait) return *run_.cause.ended_wait;
  const bool is_forbidden = admission.verdict() == StepAdmission::Verdict::forbidden;
  const auto& ruling = admission.ruling();
  if (!is_forbidden || ruling.wait == WaitState::succeeded) return ruling.wait;
  const auto* decision = ruling.because;
  const bool has_succeeded = decision != nullptr && decision->step == &run_.step && !decision->type->failure;
  return has_succeeded ? WaitState::succeeded : WaitState::ended;
}

bool NoticeRun::is_known_success(const StepAdmission& admission) const {
  const auto& step = run_.step;
  // Without an id, a payment for a wait that is open again is the next instalment.
  if (payment_.empty() && facts_.wait == WaitState::open) return false;
  auto successes = admission.ruling().successes;
  for (const auto& fact : step.finishes.empty() ? admission.facts() : std::span<const history::Fact>())
    if (!fact.type->failure && std::ranges::contains(step.emits(), fact.type->name)) successes.push_back(&fact);
  if (successes.empty()) return facts_.wait == WaitState::succeeded && payment_.empty();
  return std::ranges::any_of(successes, [&](const history::Fact* fact) {
    const auto event = run_.part.parse(fact->type->name, fact->payload);
    const auto& success = success_in(step, *event);
    const auto field = payment_field(success);
    return (field.empty() ? "" : string_field(success, field)) == payment_;
  });
}

std::string NoticeRun::payment_field(const Message& success) const {
  const auto& type = run_.part.event_type(std::string(success.GetTypeName()));
  const auto name = contract::payment_field(run_.part.model(), run_.step, type);
  return !name.empty() && contract::can_be_key(*success.GetDescriptor()->FindFieldByName(name)) ? name : "";
}

std::string NoticeRun::objection() const {
  switch (verdict_) {
    case NoticeVerdict::park_second_payment:
      return "it reports a payment that the recorded success does not name, so the customer may have paid twice";
    case NoticeVerdict::park_late_success:
      return "its wait is over";
    case NoticeVerdict::park_failure_after_success:
      return "it reports the failure of a payment that has succeeded";
    case NoticeVerdict::park_unclaimed_success:
      return "no saga waits for the payment that it reports";
    default:
      return {};
  }
}

void NoticeRun::require_payment_field(const Message& notice) const {
  if (!meaning_.has_succeeded()) return;
  const auto& planned = run_.part.step(run_.step.name);
  bool has_field = false;
  for (const auto& name : run_.step.emits()) {
    const auto& type = run_.part.event_type(name);
    if (type.failure || name == run_.step.late) continue;
    if (std::ranges::any_of(type.fields, &contract::Field::is_payment)) return;
    has_field |= type.find_field(planned.correlation) != nullptr;
  }
  if (payment_ == (has_field ? run_.part.key_of(notice) : "")) return;
  throw Error(Disposition::park,
              "step " + run_.step.name + " could not tell a repeated notice from a second payment; " +
                  (has_field ? "let its reader return the notice's " + planned.correlation + ", or " : "") +
                  mark_the_payment,
              ReasonClass::contract);
}

std::vector<NoticeRun::Message*> NoticeRun::successes_in(Message& outcome) const {
  std::vector<Message*> successes;
  for (auto* event : run_.part.events_of(run_.part.step(run_.step.name), outcome))
    if (!run_.part.event_type(std::string(event->GetTypeName())).failure)
      successes.push_back(&success_in(run_.step, *event));
  return successes;
}

void NoticeRun::check(Message& outcome) const {
  const auto refuse = [this](const std::string& what) {
    throw Error(Disposition::park, "step " + run_.step.name + " " + what, ReasonClass::contract);
  };
  const auto successes = successes_in(outcome);
  if (!successes.empty() && meaning_.kind == Meaning::Kind::failed)
    refuse("succeeds for a notice that " + contract::reader_function(run_.step) + " has read as failed");
  // No failure can be recorded any more, and the money may be there all the same.
  if (successes.empty() && meaning_.has_succeeded() && (facts_.has_result || verdict_ == NoticeVerdict::run_late))
    refuse("refuses a payment that has succeeded late; check it at the provider, and discard the notice");
  if (!meaning_.has_succeeded()) return;
  for (auto* success : successes) {
    const auto name = payment_field(*success);
    if (name.empty()) continue;
    if (string_field(*success, name).empty() && !payment_.empty())
      contract::set_key_text(*success, *success->GetDescriptor()->FindFieldByName(name), payment_);
    if (string_field(*success, name) != payment_)
      refuse("returns another " + name + " than the payment that " + contract::reader_function(run_.step) +
             " has named; set that field to step.meaning().payment");
  }
}

MessagePtr NoticeRun::as_late(Message& outcome) const {
  const auto successes = successes_in(outcome);
  if (successes.empty()) return nullptr;
  MessagePtr converted(outcome.New());
  auto& late = *converted->GetReflection()->MutableMessage(
      converted.get(), contract::field_of_type(*converted->GetDescriptor(), run_.step.late));
  auto& result = success_in(run_.step, late);
  result.CopyFrom(*successes.front());
  if (run_.part.key_of(result).empty()) run_.part.set_key(result, run_.cause.key);
  run_.part.set_key(late, run_.part.key_of(result));
  return converted;
}

}  // namespace quadrille::runtime
