#pragma once

#include "quadrille/step.hpp"
#include "runtime/admission/step_admission.hpp"
#include "runtime/calls/step_calls.hpp"
#include "runtime/steps/run_notes.hpp"

/// A step can leave its saga waiting for a result that comes later, such as a payment. This folder finds those waits,
/// withdraws what a cancelled saga still waits for, and decides what a notice may still do. It runs within
/// a step, and uses the folders `steps`, `calls` and `admission`.
namespace quadrille::runtime {

/// Withdraws what a step waits for, within one run of another step. The step that ends the wait makes the first try,
/// and a pending message makes the others, so that the saga ends on time.
class Withdrawals {
 public:
  /// Everything outlives this object. `runner` writes the step's log.
  Withdrawals(const StepCalls::Run& run, StepCalls& calls, StepAdmission& admission, RunNotes& notes,
              const detail::Runner& runner)
      : run_(run), calls_(calls), admission_(admission), notes_(notes), runner_(runner) {}

  /// A compensation withdraws before its own code runs.
  void before_compensation(const detail::StepCode& code);
  /// A rival of the waiting step withdraws afterwards, if its outcome ends the wait. False if that outcome must not
  /// be recorded, because something irreversible is still on its way.
  [[nodiscard]] bool after_rival(const detail::StepCode& code, const google::protobuf::Message& outcome);
  /// The run may end a wait for something irreversible, such as a payout.
  [[nodiscard]] bool needs_confirmation() const;
  /// The run of that pending message.
  void retry(const detail::StepCode& code);

  [[nodiscard]] bool is_running() const { return is_running_; }
  /// A withdrawal has failed for now or has followed a late failure, and its changes have been undone.
  [[nodiscard]] bool was_undone() const { return was_undone_; }

 private:
  struct Try {
    const history::Fact& pending;
    const google::protobuf::Message& event;  ///< of that fact
    WaitingMessage retry;                    ///< makes the next try
    bool lacks_reference = false;            ///< the waiting step has lost the answer that had the provider's reference
    std::size_t earlier_calls = 0;           ///< RunNotes::begun_calls before the try
  };

  struct Awaited {
    const contract::Step* finisher;
    const history::Fact* pending;
  };
  /// The waits that the run may end.
  [[nodiscard]] std::vector<Awaited> awaited() const;
  /// True only if the step's function has stopped it. A temporary failure fails the whole run.
  [[nodiscard]] bool confirm(const detail::StepCode& code, const Awaited& one);
  /// See proof_of_closing().
  [[nodiscard]] bool is_closed(const history::Fact& pending) const;
  void note_closed(const history::Fact& pending) const;
  void withdraw(const detail::StepCode& code, const PlannedStep& finisher, const history::Fact& pending);
  /// Called while the error of the step's function is handled. Throws it again if it fails the whole run.
  [[nodiscard]] StepCalls::Withdrawn after_error(const std::exception& error, Try& current);

  const StepCalls::Run& run_;
  StepCalls& calls_;
  StepAdmission& admission_;
  RunNotes& notes_;
  const detail::Runner& runner_;
  bool is_running_ = false;
  bool was_undone_ = false;
};

}  // namespace quadrille::runtime
