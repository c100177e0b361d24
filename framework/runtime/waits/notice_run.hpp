#pragma once

#include "runtime/admission/step_admission.hpp"
#include "runtime/calls/step_calls.hpp"
#include "runtime/waits/notice_verdict.hpp"

#include <optional>
#include <string>

namespace quadrille::runtime {

/// One run for a command that answers a wait. It gathers the facts for judge_notice(), and holds the step's outcome
/// against what its reader has said.
class NoticeRun {
 public:
  using Message = google::protobuf::Message;

  /// `meaning` is that of the step's reader. The other arguments outlive this object.
  NoticeRun(const StepCalls::Run& run, const StepCalls& calls, StepAdmission& admission, Meaning meaning);

  [[nodiscard]] const Meaning& meaning() const { return meaning_; }
  [[nodiscard]] NoticeVerdict verdict() const { return verdict_; }
  /// No earlier notice has run since the wait has ended.
  [[nodiscard]] bool brings_first_result() const {
    return facts_.wait != history::WaitState::open && !facts_.has_result;
  }
  /// The step runs for a failure after the end of its wait.
  [[nodiscard]] bool is_late_failure() const {
    return verdict_ == NoticeVerdict::run_late && !meaning_.has_succeeded();
  }
  /// See proof_of_closing().
  [[nodiscard]] bool is_closed() const { return facts_.is_closed; }
  /// Why the notice is parked, as a clause; empty for other verdicts.
  [[nodiscard]] std::string objection() const;

  /// Throws Error(park) unless the step's success can name the payment. `notice` is the step's command.
  void require_payment_field(const Message& notice) const;
  /// Names the payment in a success. Throws Error(park) if the outcome contradicts the meaning.
  void check(Message& outcome) const;
  /// After `run_late`: the outcome with the step's late event. Null for a failure.
  [[nodiscard]] MessagePtr as_late(Message& outcome) const;

 private:
  [[nodiscard]] history::WaitState wait_state(StepAdmission& admission) const;
  [[nodiscard]] bool is_known_success(const StepAdmission& admission) const;
  /// Empty if the event has no field for it.
  [[nodiscard]] std::string payment_field(const Message& success) const;
  /// The successes among the events of an outcome.
  [[nodiscard]] std::vector<Message*> successes_in(Message& outcome) const;

  const StepCalls::Run& run_;
  const Meaning meaning_;
  const std::string payment_;  ///< empty if the reader has named none
  NoticeFacts facts_;
  NoticeVerdict verdict_ = NoticeVerdict::nothing;
};

}  // namespace quadrille::runtime
