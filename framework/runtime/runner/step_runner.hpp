#pragma once

#include "quadrille/step.hpp"
#include "runtime/admission/step_admission.hpp"
#include "runtime/calls/step_calls.hpp"
#include "runtime/runner/run_changes.hpp"
#include "runtime/waits/notice_run.hpp"
#include "runtime/waits/withdrawals.hpp"

namespace quadrille::runtime {

/// One run of a step: applies the contract's rules, and calls the step's code.
class StepRunner final : public detail::Runner {
 public:
  using Message = google::protobuf::Message;

  /// `known` outlives this object, and does not change before the step's events are recorded.
  StepRunner(const StepCalls::Run& run, SagaFacts& known) : run_(run), admission_(run, known) {}

  MessagePtr run(const detail::StepEntry& entry, const Message& trigger, Step& step,
                 const detail::StepCode& code) override;
  void note_no_code() override { notes_.has_code = false; }
  void note_nothing_new() { notes_.has_nothing_new = true; }
  /// The step's changes have been undone, although it has not failed.
  [[nodiscard]] bool is_discarded() const { return is_discarded_; }
  /// The reader of its notice has run, and the step has not.
  [[nodiscard]] bool has_only_read() const { return has_only_read_; }
  [[nodiscard]] bool is_withdrawing() const { return withdrawals_.is_running(); }
  /// The step has done nothing but a withdrawal, which has failed.
  [[nodiscard]] bool has_undone_all_effects() const { return withdrawals_.was_undone() && !has_own_effect_; }
  /// A call that is sent at most once has got no answer.
  [[nodiscard]] bool has_lost_answer() const { return has_lost_answer_; }
  /// Follows each effect of the step, also in a replay.
  void note_effect(const control::v1::Effect& effect);
  /// Why the rules have kept the step from taking its input, as a clause. Empty if the step itself has decided.
  [[nodiscard]] const std::string& objection() const { return objection_; }

  void before_call() override;
  [[nodiscard]] bool runs_command() const override { return run_.step.start == contract::Start::command; }
  [[nodiscard]] const Meaning& meaning() const override;
  void note_no_reversal() override { calls_.note_no_reversal(); }
  [[nodiscard]] bool has_used_sql() const override { return changes_.has_statements(); }
  void keep_changes() override { changes_.keep(); }
  [[nodiscard]] std::string cancel_reason(const Message& trigger, std::string_view usual) const override;
  void log(detail::LogLevel level, std::string_view text) const override;
  void send(detail::OutsideCall& call);
  [[nodiscard]] StepDatabase& database() const { return run_.database; }

  /// Called while the step's exception is handled. `by_effect`: a function of Step has thrown it. `after_call`: the
  /// step has used no resource and no SQL since its last call.
  void step_threw(bool by_effect, bool after_call);
  /// Checks the events that the step has returned against its changes and calls, before they are recorded.
  void review(std::span<Message* const> events);

  [[nodiscard]] const StepCalls::Run& context() const { return run_; }
  [[nodiscard]] StepCalls& calls() { return calls_; }
  [[nodiscard]] RunChanges& changes() { return changes_; }
  [[nodiscard]] StepAdmission& admission() { return admission_; }

 private:
  [[nodiscard]] MessagePtr run_code(const detail::StepEntry& entry, const Message& trigger, Step& step,
                                    const detail::StepCode& code);
  [[nodiscard]] MessagePtr pass_on(const detail::StepEntry& entry, const Message& trigger);
  /// With `earlier`, that result takes the place of the call's function.
  void reach_outside(detail::OutsideCall& call, const EarlierResult* earlier);
  /// Runs the reader of a command that answers a wait, if the step has one.
  void read_notice(const detail::StepCode& code);
  /// Null if nothing is recorded.
  [[nodiscard]] MessagePtr run_for_notice(const detail::StepEntry& entry, const Message& notice, Step& step,
                                          const detail::StepCode& code);
  /// Also withdraws what the step's event leaves no longer awaited. Null if nothing is recorded.
  [[nodiscard]] MessagePtr run_and_withdraw(const detail::StepEntry& entry, const Message& trigger, Step& step,
                                            const detail::StepCode& code);
  /// Calls `code` for each event that the compensation undoes, newest first. Returns the last outcome.
  [[nodiscard]] MessagePtr undo_each(const detail::StepEntry& entry, const Message& trigger,
                                     const std::function<MessagePtr(const Message&)>& code);
  /// Empty if a compensation can undo the run, or if nothing has to.
  [[nodiscard]] std::optional<RunChanges::Ending> ending_without_compensation(
      std::span<const contract::EventType* const> events) const;
  /// Calls the compensation of `finisher` for the success in `late`.
  void undo_late(const contract::Step& finisher, const Message& late, const detail::StepCode& code);

  const StepCalls::Run run_;
  StepCalls calls_{run_};
  StepAdmission admission_;
  RunNotes notes_;
  RunChanges changes_;
  std::optional<NoticeRun> notice_;
  Withdrawals withdrawals_{run_, calls_, admission_, notes_, *this};
  bool is_in_call_ = false;  ///< or in a read
  bool has_lost_answer_ = false;
  bool has_own_effect_ = false;  ///< outside of a withdrawal
  bool is_discarded_ = false;
  bool has_only_read_ = false;
  std::string objection_;
};

/// Of a Step that the runtime has made.
[[nodiscard]] inline StepAdmission& admission_of(Step& step) {
  return static_cast<StepRunner&>(runtime_of(step).step_runner()).admission();
}

/// Whether each part of the step's outcome that can fail is a failure.
[[nodiscard]] bool is_refusal(const Part& part, const contract::Step& step, const std::multiset<std::string>& events);

/// The outcome of a compensation with nothing to undo.
[[nodiscard]] MessagePtr nothing_undone(const contract::Step& step, const detail::StepEntry& entry,
                                        const google::protobuf::Message& trigger);

}  // namespace quadrille::runtime
