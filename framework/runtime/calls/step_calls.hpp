#pragma once

#include "quadrille/step.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/step_database.hpp"

namespace quadrille::runtime {

/// The outside calls of one run of a step, by the six rules of framework/docs/guides/outside-calls.md.
class StepCalls {
 public:
  /// Everything outlives this object.
  struct Run {
    const Part& part;
    const contract::Step& step;
    const Cause& cause;
    StepDatabase& database;
    CallJournal& journal;
    std::uint64_t version = 0;  ///< of the aggregate
    TimePoint now{};
  };
  static constexpr std::size_t max_answer_bytes = 64U << 10U;
  using Function = std::function<std::optional<std::string>(std::string key)>;

  explicit StepCalls(const Run& run);
  virtual ~StepCalls() = default;

  [[nodiscard]] TimePoint step_time() const { return step_time_; }
  /// Precedes every outside call, also one that only reads.
  void prepare(std::string answer_type = {});
  std::optional<std::string> call(std::string_view request, const Function& function);
  virtual void step_returned();
  /// Called while the step's exception is handled. `by_effect`: a function of Step has thrown it.
  void step_threw(bool by_effect);

  // calls_to_reverse.cpp
  [[nodiscard]] std::vector<RecordedCall> calls_of(std::string_view step);
  /// Stops the step if calls_of() has returned a standing call without its answer, or only if one has no record.
  void require_answers(bool only_records = false);
  /// Stops the step, and lists the standing calls that calls_of() has returned.
  void leave_to_operator(const std::string& why);
  /// The compensation goes on to another event, whose calls `wanted` selects.
  virtual void begin_part(std::function<bool(const CallRecord&)> wanted) { is_wanted_ = std::move(wanted); }
  /// Whether a step that this one compensates has a call that stands. Waits while the result of one is unknown.
  [[nodiscard]] bool has_call_to_reverse();
  /// The step's result is rolled back, so its calls are listed for an operator.
  void abandon_run();
  /// The step's result has this event, which may say that a call was not reversed, or will not be.
  void step_emits(const contract::EventType& event);

 protected:
  using Status = CallRecord::Status;
  using Thrown = CallRecord::Thrown;
  using Index = std::optional<std::size_t>;  ///< into records_

  [[nodiscard]] static Thrown classify_thrown();
  [[nodiscard]] static std::string stored_request(std::string_view request);
  [[nodiscard]] const std::string& job() const;
  /// What makes this run's calls differ from those of the step's other runs in the saga.
  [[nodiscard]] std::string trigger() const;
  [[nodiscard]] bool is_own(const CallRecord& call) const;
  /// The step's first record that matches, among those that this run has or has not reached.
  [[nodiscard]] Index find(bool reached, const std::function<bool(const CallRecord&)>& matches) const;
  [[nodiscard]] CallRecord new_record(const std::string& request) const;
  /// Commits the start of a new call, or takes up the one that an ended job has left. Nothing if its name is used up.
  [[nodiscard]] Index claim(CallRecord record);
  void reach(std::size_t index);
  [[nodiscard]] bool may_resend(const CallRecord& call) const;
  /// Commits that the call is sent. Returns its status before.
  Status begin_sending(std::size_t index, bool is_allowed);
  std::optional<std::string> send(std::size_t index, Status before, const Function& function);
  /// Ends the step with this error, even if it catches it.
  [[noreturn]] void stop(const auto& error) { std::rethrow_exception(stop_ = std::make_exception_ptr(error)); }
  /// Stops the step for calls that are not its own, and lists them.
  void stop_for(std::vector<CallRecord> calls, const std::string& why);
  [[nodiscard]] std::vector<CallRecord> read(std::string_view step);

  const Run run_;
  std::vector<CallRecord>& records_ = run_.journal.calls.records;
  std::vector<CallRecord> listed_;  ///< by calls_of()
  Index current_;                   ///< whose function runs

 private:
  CallRecord commit(const CallRecord& record, bool reopens);
  [[nodiscard]] std::size_t begin_call(const std::string& request);
  /// A later call that stands.
  [[nodiscard]] Index successor(const CallRecord& call, bool reached) const;
  void check_saga_of(const contract::Step& step);
  [[nodiscard]] bool compensates(const std::string& step) const;

  TimePoint step_time_ = run_.now;
  std::string answer_type_;
  Index claimed_;  ///< its start is committed already
  std::map<std::size_t, std::exception_ptr> errors_;
  std::set<std::size_t> replayed_;
  std::exception_ptr stop_;
  std::function<bool(const CallRecord&)> is_wanted_;
};

}  // namespace quadrille::runtime
