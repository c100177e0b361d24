#pragma once

#include "compat/calls_adapter.hpp"

namespace quadrille::runtime {

/// Gives a step the calls of another one, for Step::standing_calls() and Step::calls().
class CallsToReverse : public CallsAdapter {
 public:
  using CallsAdapter::CallsAdapter;

  [[nodiscard]] std::vector<RecordedCall> calls_of(std::string_view step);
  /// Stops the step if calls_of() has returned a standing call without its answer, or only if one has no record.
  void require_answers(bool only_records = false);
  /// Stops the step, and lists the standing calls that calls_of() has returned.
  void leave_to_operator(const std::string& why);
  /// Whether a step that this one compensates has a call that stands. Waits while the result of one is unknown.
  [[nodiscard]] bool has_call_to_reverse();
  /// After has_call_to_reverse(): stops the step, to run again later, if the step of such a call may still commit.
  void await_outcome();
  /// The step's result is rolled back, so its calls are listed for an operator.
  void abandon_run();
  /// The step's result has this event, which may mean that a call was not reversed, or will not be.
  void step_emits(const contract::EventType& event);

 protected:
  [[nodiscard]] std::vector<CallRecord> read(std::string_view step);

  std::vector<CallRecord> listed_;  ///< by calls_of()
  std::function<bool(const CallRecord&)> is_wanted_;

 private:
  void check_saga_of(const contract::Step& step);
  [[nodiscard]] bool compensates(const std::string& step) const;

  std::optional<CallRecord> open_;  ///< found by has_call_to_reverse()
};

}  // namespace quadrille::runtime
