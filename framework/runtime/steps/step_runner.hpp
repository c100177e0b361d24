#pragma once

#include "quadrille/step.hpp"
#include "runtime/calls/step_calls.hpp"
#include "runtime/steps/run_changes.hpp"
#include "runtime/steps/step_admission.hpp"
#include "runtime/waits/later_result.hpp"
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
  /// `forget` removes the effects of a trial run from the step record, before the real run begins.
  void on_end_of_trial(std::function<void()> forget) { forget_trial_run_ = std::move(forget); }
  void note_no_code() override { notes_.has_code = false; }
  void note_nothing_new() { notes_.has_nothing_new = true; }
  /// These four are explained in LaterResult.
  [[nodiscard]] bool only_compares() const { return later_result_.only_compares(); }
  [[nodiscard]] bool repeats_success() { return later_result_.repeats_success(); }
  [[nodiscard]] bool is_discarded() const { return later_result_.is_discarded(); }
  [[nodiscard]] bool needs_inquiry(const Message& notice) const { return later_result_.needs_inquiry(notice); }
  [[nodiscard]] bool is_withdrawing() const { return withdrawals_.is_running(); }
  /// A comparison is rolled back, and a withdrawal stays whatever the step returns afterwards.
  [[nodiscard]] bool runs_for_its_events() const { return !only_compares() && !is_withdrawing(); }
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
  void note_no_reversal() override { calls_.note_no_reversal(); }
  [[nodiscard]] bool has_used_sql() const override { return changes_.has_statements(); }
  void keep_changes() override { changes_.keep(); }
  [[nodiscard]] std::string cancel_reason(const Message& trigger, std::string_view usual) const override;
  void log(detail::LogLevel level, std::string_view text) const override;
  void send(detail::OutsideCall& call);
  /// For the step's own effects.
  [[nodiscard]] StepDatabase& database();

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
  /// The step finishes another one, and that wait has its result or has ended.
  [[nodiscard]] bool follows_result();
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
  LaterResult later_result_{run_, calls_, admission_, notes_};
  Withdrawals withdrawals_{run_, calls_, admission_, notes_, *this};
  bool has_lost_answer_ = false;
  bool has_own_effect_ = false;  ///< outside of a withdrawal
  std::function<void()> forget_trial_run_;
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
