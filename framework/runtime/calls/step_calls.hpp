#pragma once

#include "quadrille/step.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/step_database.hpp"

#include <functional>
#include <optional>

namespace quadrille::runtime {

/// Gives each outside call of one run of a step its record and its key: framework/docs/outside-calls.md.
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
  static constexpr std::size_t max_request_bytes = 1024;
  static constexpr std::size_t max_answer_bytes = 64U << 10U;

  explicit StepCalls(const Run& run) : run_(run), records_(run.journal.calls.records), basis_(run.version) {}

  /// The key of the call in progress, or else of the step's first call, which begins now if it has not yet.
  [[nodiscard]] std::string key();
  using Function = std::function<std::optional<std::string>(std::string key)>;
  /// Makes the call, unless `replayable` is set and an earlier attempt has stored its answer.
  std::optional<std::string> call(std::string_view request, const Function& function, bool replayable);

  /// Step::calls() and key_of_call().
  [[nodiscard]] std::vector<RecordedCall> calls_of(std::string_view step);
  [[nodiscard]] std::string key_of(std::string_view step);
  /// The compensation goes on to another event, whose calls `wanted` selects. key() then begins a new call.
  void begin_part(std::function<bool(const CallRecord&)> wanted);
  /// Whether a step that this one compensates has a call that stands. Waits while the result of one is unknown.
  [[nodiscard]] bool has_call_to_reverse();
  /// The step's result is rolled back, so its calls are listed for an operator.
  void abandon_run();

  void step_returned();
  /// Called while the step's exception is handled. `by_effect`: a function of Step has thrown it.
  void step_threw(bool by_effect);

 private:
  using Status = CallRecord::Status;
  using Stage = CallRecord::Stage;

  [[nodiscard]] const std::string& job() const;
  [[nodiscard]] bool is_own(const CallRecord& record) const;
  /// Among the records that this attempt has not reached: one with the same request, one with the same basis, or the
  /// first.
  [[nodiscard]] std::optional<std::size_t> closest_record(const std::optional<std::string>& request) const;
  /// Throws Error(park) if a call with a new key could repeat one that an earlier attempt has left at the provider.
  void check_replacement() const;
  /// The record of an earlier attempt for the step's next call.
  [[nodiscard]] std::optional<std::size_t> match(const std::optional<std::string>& request);
  [[nodiscard]] std::size_t begin_new(const std::string& request);
  void begin_again(std::size_t index);
  [[nodiscard]] std::string trigger_of(const std::string& request, std::uint32_t position);
  /// The request of a compensation names a key that calls_of() has returned.
  [[nodiscard]] bool reverses_listed_call(const std::string& request) const;
  [[nodiscard]] std::uint32_t shared_positions();
  [[nodiscard]] bool first_key_is_used(const std::string& name);
  /// False if another call has the record's name. A call that an earlier job has given up passes on what is known of
  /// it.
  [[nodiscard]] bool commit_start(CallRecord& record);
  void reach(std::size_t index);
  /// The step gets this answer, so its later calls may depend on it.
  std::optional<std::string> learn(std::optional<std::string> answer);
  /// The command has refused its request. It has left nothing of the calls whose answers it has seen.
  void decline();
  [[nodiscard]] std::vector<CallRecord> read(std::string_view step);
  [[nodiscard]] bool compensates(const std::string& step) const;

  const Run run_;
  std::vector<CallRecord>& records_;
  std::uint64_t basis_;             ///< of the next call
  std::set<std::size_t> replaced_;  ///< records in whose position a new call was made
  std::optional<std::size_t> first_;
  std::optional<std::size_t> last_;
  std::optional<std::size_t> current_;  ///< whose function runs
  std::optional<std::size_t> bare_;     ///< begun by key(); the step may make the call itself
  Status before_ = Status::failed;      ///< of the last call, before this attempt
  std::vector<std::string> listed_keys_;
  std::function<bool(const CallRecord&)> is_wanted_;
  std::set<std::string> displaced_;  ///< requests whose record another request has taken
};

}  // namespace quadrille::runtime
