#pragma once

#include "runtime/common/fault_point.hpp"
#include "runtime/engine/jobs/job_attempt.hpp"
#include "runtime/engine/jobs/job_result.hpp"
#include "runtime/engine/jobs/job_retries.hpp"
#include "runtime/engine/jobs/job_rows.hpp"
#include "runtime/engine/jobs/loaded_aggregates.hpp"
#include "telemetry/log.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>

namespace quadrille::runtime {

/// Where a job is.
enum class Stage : std::uint8_t {
  queued,      ///< waits for a transaction, to be loaded or with its result
  loading,     ///< in a transaction that checks it and reads its aggregates
  attempting,  ///< the same, and the transaction commits its attempt
  running,     ///< with a worker
  committing,  ///< in a transaction that checks it again and records its result
  deferring,   ///< in a transaction that moves its message to the pending table
  done,
};

class Job;
using JobPtr = std::shared_ptr<Job>;

/// A source of jobs: the broker, the pending messages or the commands.
class JobSource {
 public:
  struct Traits {
    const char* label;  ///< in metrics
    FaultPoint before_commit;
    FaultPoint after_commit;
    bool durable = true;      ///< record() stores a failure for a retry; false: a caller waits for the error
    bool is_backlog = false;  ///< its jobs go first within a step limit
  };
  explicit JobSource(Traits its_traits) : traits(its_traits) {}
  virtual ~JobSource() = default;
  /// The engine is done with these jobs. What record() wrote for a decision, a failure or a refusal is committed,
  /// unless the job's result is cancelled. Called on any thread.
  virtual void finished(std::span<const JobPtr> jobs) = 0;

  const Traits traits;
};

/// One delivery, pending message, timer or command. A source of jobs fills in a Description, and implements the first
/// four functions; TimerJob is the shortest example.
///
/// One transaction calls request() and admit(), a worker calls decide(), and a later transaction calls request(),
/// admit() and record(). Each of them may be repeated, even after a commit whose answer was lost. So record() leaves a
/// proof, such as an inbox row or a deleted pending message, and admit() refuses a job whose proof it finds.
///
/// Everything that changes belongs to the thread that has taken the job from the scheduler.
class Job {
 public:
  struct Description {
    std::string id;                    ///< the same in every instance
    std::string key;                   ///< jobs with one key run in order
    std::string request_key;           ///< a second key to lock, or empty
    std::string lease;                 ///< required to start, or empty
    std::set<std::string> steps;       ///< empty if it runs none
    std::set<std::string> aggregates;  ///< the keys of those that are loaded for its steps
    telemetry::Fields log;
    std::size_t bytes = 0;

    // How it is scheduled.
    bool isolate = false;               ///< runs alone on its keys, under an attempt
    Instant start_by = Instant::max();  ///< cancelled if it still waits then
    bool must_lead = false;             ///< its admission depends on what the jobs before it commit
    bool may_wait = false;              ///< it only advances a stream's version, which needs no run and is not urgent
    bool compensates = false;
    bool is_notice = false;
    bool cancels = false;     ///< it is a compensation, or a request that can make a queued step needless
    bool has_begun = false;   ///< it continues work that has had its turn within a step limit
    bool is_by_hand = false;  ///< an operator gives its step's result, so no limit applies

    // Of a job that an event starts.
    StreamName stream{};
    /// Set if the job advances this stream. The jobs behind it are admitted as if it had committed.
    std::optional<StreamVersion> advances{};
    /// It is an item of a fan-out, and may leave the queue of its stream for that of its aggregate.
    bool is_movable_item = false;
    /// Its only aggregate is not the key of its stream, so the other messages of the stream may not need it.
    bool may_wait_aside = false;

    // Of its outside calls.
    std::string call_job{};                     ///< CallRecord::job; by default the id
    std::optional<std::string> command_hash{};  ///< of a command's body
    bool is_retried_by_operator = false;

    /// Of a job that a poller has read from a table: the id of its row, and the step under which that is polled.
    /// By default these are `call_job` and the first step.
    std::string row_id{};
    std::string row_step{};
  };

  Job(JobSource& its_source, Description description);
  virtual ~Job() = default;

  /// Names the rows that admit() and record() need.
  virtual void request(RowRequest& rows) = 0;
  /// False if the steps must not run, as for a duplicate. Writes nothing.
  [[nodiscard]] virtual bool admit(JobRows& rows) = 0;
  /// Runs the steps. May outlive its timeout, so it reads only what never changes.
  virtual void decide(UnitOfWork& unit) const = 0;
  /// Writes the job's own rows for its `result`. The engine has called admit() in the same transaction.
  virtual void record(JobRows& rows) = 0;

  /// In place of admit(), decide() and record(): moves an item to the pending table. See may_be_set_aside().
  virtual void set_aside(JobRows& /*rows*/) {}
  /// Completes `calls` before a run that may call another system.
  virtual void prepare_calls(TimePoint /*now*/) { calls.may_repeat = false; }
  /// An error text without the job's personal data.
  [[nodiscard]] virtual std::string shown(std::string error) const { return error; }
  /// The job will not run. It may stay in the engine until its attempt is removed.
  virtual void cancelled() {}
  /// The engine is done with the job. Its source learns that next.
  virtual void finished() {}

  [[nodiscard]] std::string step_name() const { return about.steps.empty() ? "" : *about.steps.begin(); }
  /// Its key and the keys of its aggregates. No other job works on one of them at the same time.
  [[nodiscard]] std::vector<std::string_view> keys() const;
  /// What starts its steps, as far as it is known without running them. A command finds its saga in admit().
  [[nodiscard]] const Cause& cause() const { return cause_; }
  [[nodiscard]] const std::string& saga_id() const { return cause_.saga_id; }
  /// False if a caller waits for the job, and receives errors instead of retries.
  [[nodiscard]] bool is_durable() const { return source.traits.durable; }
  /// An item that has begun stays under the key of its stream, because its attempt is stored under that key too.
  [[nodiscard]] bool may_be_set_aside() const { return about.is_movable_item && !attempt.has_begun(); }

  [[nodiscard]] bool needs_run() const { return result.is_open(); }
  /// A transaction can record the job now. An event that starts no step needs no run for that.
  [[nodiscard]] bool can_be_recorded() const { return !needs_run() || about.may_wait; }
  /// A rule has kept the code of all its steps from running.
  [[nodiscard]] bool was_skipped() const;

  [[nodiscard]] Stage stage() const { return stage_; }
  [[nodiscard]] bool is_loading() const { return stage_ == Stage::loading || stage_ == Stage::attempting; }
  /// Asserts that the stage may follow the current one.
  void enter(Stage next);

  /// The only way to discard a run. The next one has the mode that the reason asks for, and the stored answers.
  void run_again(Rerun reason);
  /// A failure that others have caused only repeats the run, unless that happens again and again.
  void fail(Failure failure, Instant now, const Tuning& tuning);

  /// Takes the job's records, and keeps the results of its run that they lack.
  void load_calls(std::span<const CallRecord> stored, TimePoint now);
  [[nodiscard]] bool has_open_call() const { return std::ranges::any_of(calls.records, &CallRecord::is_open); }

  JobSource& source;
  const Description about;
  JobResult result;
  JobRetries retries;
  JobAttempt attempt;
  LoadedAggregates loaded;
  TransactionKind transaction_kind = TransactionKind::writes;              ///< that its runs have needed so far
  std::set<std::size_t> caught_duplicates;                                 ///< belongs to CaughtDuplicates
  std::optional<std::map<StreamName, std::uint64_t>> optimistic_versions;  ///< belongs to OptimisticCommit
  JobCalls calls;  ///< before a run: as stored; after it: with its results
  /// Its message has been stored as pending while it ran. Its commit has to find and remove that copy.
  std::atomic<bool> has_copy = false;

 protected:
  Cause cause_;

 private:
  void discard_run();
  [[nodiscard]] bool continues(const CallRecord& call) const;
  /// Whether the record from the job's last run knows more than the stored one.
  [[nodiscard]] bool is_newer(const CallRecord& own, const CallRecord& stored) const;

  Stage stage_ = Stage::queued;
};

}  // namespace quadrille::runtime
