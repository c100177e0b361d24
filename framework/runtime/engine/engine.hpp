#pragma once

#include "core/worker_pool.hpp"
#include "runtime/common/batch_pace.hpp"
#include "runtime/common/drive.hpp"
#include "runtime/engine/commit/batch_committer.hpp"
#include "runtime/engine/crashes/crash_witness.hpp"
#include "runtime/engine/engine_health.hpp"
#include "runtime/engine/scheduling/scheduler.hpp"

#include <condition_variable>
#include <list>
#include <thread>

namespace quadrille::runtime {

/// Runs jobs in order within a key and concurrently across keys. A job's decision commits at most once, together with
/// the job's own rows, and only while this instance has its lease or its attempt. The engine knows nothing about where
/// jobs come from. Thread-safe.
///
/// This class owns the threads and the one mutex. Scheduler picks the jobs of a batch, BatchCommitter loads or records
/// them, and StepRun runs the steps of one job. See framework/docs/internals/architecture.md.
class Engine {
 public:
  struct Settings {
    std::size_t batch = 100;
    int database_connections = 8;
    std::uint32_t max_attempts = 12;
    Tuning tuning;
    Limits limits;
    StepLimits step_limits;
    Drive drive = Drive::threads;
    std::set<std::string> notice_steps{};  ///< that have a route of Edge::notice()
    /// False in the test kit, whose timers and first calls never wait for the broker's messages.
    bool catches_up = true;
  };
  using Context = EngineContext;

  /// Throws Error(stop) if a limit names no step.
  Engine(Context context, Settings settings);
  /// Waits for steps that still run.
  ~Engine();

  void submit(std::vector<JobPtr> jobs);
  /// Waits until the queues have room for another batch of the source's jobs. False after the timeout.
  [[nodiscard]] bool await_room(const JobSource& source, std::chrono::milliseconds timeout);
  /// Hands back matching jobs that have waited this long for a limit or for their key, and have not begun.
  [[nodiscard]] std::vector<JobPtr> withdraw_held_up(std::chrono::milliseconds time,
                                                     const std::function<bool(const Job&)>& matches);
  /// The jobs that have run, or have been delayed, for this long. They stay in the engine. A run of the kind
  /// `reads_and_calls` is left out, because it would conflict with a stored copy of its message.
  [[nodiscard]] std::vector<JobPtr> slow_jobs(std::chrono::milliseconds time) const;
  /// Reads what operators have set for the steps.
  void follow_operator_limits();
  /// The configured ones, with those of operators.
  [[nodiscard]] StepLimits step_limits() const;
  /// The step has a limit of its own, or an operator has once given it one. Its messages may have waited long.
  [[nodiscard]] bool has_had_limit(const std::string& step) const;
  /// For each step with a limit: how many more pending messages it can start soon.
  [[nodiscard]] std::map<std::string, std::size_t> room_for_backlog();
  /// Whether the job's steps have a limit, make calls or take long.
  [[nodiscard]] bool may_take_long(const Job& job);
  /// Divides each total rate among the instances: for a step that a message starts by their share of the partitions,
  /// and for any other step evenly.
  void share_rates(double of_partitions);
  /// With Drive::steps: runs everything that can run now, or only that of one key. Otherwise does nothing.
  void drain(const std::string& only_key = {});
  /// When drain() next has something to do.
  [[nodiscard]] std::optional<Instant> next_start() const;
  /// Cancels jobs that have not begun and lets the others commit. Steps that outlast the timeout are abandoned. No
  /// source is called afterwards.
  void stop(std::chrono::milliseconds timeout);

  struct Health {
    std::string hanging;        ///< the step that has run longest, if it hangs, or one that waits after crashes
    std::string failing;        ///< the error, if all transactions have failed for some seconds
    bool stalled = false;       ///< only a restart helps: a transaction does not end, or no thread is left
    std::size_t abandoned = 0;  ///< threads in steps that have timed out
  };
  [[nodiscard]] Health health() const;
  [[nodiscard]] const Context& context() const { return context_; }
  [[nodiscard]] const Settings& settings() const { return settings_; }
  [[nodiscard]] EventHandler& handler() { return handler_; }
  [[nodiscard]] StepEnvironment& environment() { return environment_; }

 private:
  using Chains = std::vector<std::vector<JobPtr>>;
  using TaskRef = std::list<Task>::iterator;
  enum class Phase : std::uint8_t {
    running,
    stopping,  ///< jobs that have begun may commit
    aborting,  ///< running steps are abandoned, and no further batch starts
  };

  // Batches. The first two are called with the mutex held.
  void start_batch();
  [[nodiscard]] bool may_launch_steps();
  /// False if no job could be taken.
  bool run_batch(const std::string& only_key = {});
  /// Commits the jobs, and hands each one on to a worker, its queue or its source. See BatchCommitter::commit().
  bool transact(std::span<const JobPtr> jobs, std::shared_ptr<StepSession::OwnTransaction> own);
  /// Hands jobs back to the scheduler, or to their sources if they are done.
  void settle(std::span<const JobPtr> jobs);
  void stop_on_fatal_failure(Job& job);
  /// Called with the mutex held.
  void learn_from_reruns(Job& job);

  // Workers.
  void launch(Chains chains, const std::shared_ptr<WaitingBatch>& batch = nullptr);
  /// See StepTransaction::Workers. With Drive::steps, `late` gets the chains that are to run after the transaction.
  [[nodiscard]] std::set<JobPtr> run_briefly(Chains chains, Chains& late);
  /// Runs the task's jobs one after the other, each on the uncommitted decision of the one before.
  void run_chain(TaskRef task);
  /// Shows the run to the watchdog, and releases the mutex while it lasts. Nothing if the watchdog has abandoned it.
  [[nodiscard]] std::optional<StepSession::Result> run_watched(Task& task, StepRun& run,
                                                               std::unique_lock<std::mutex>& lock);
  /// Leaves the jobs to the transaction that has loaded them, and wakes that after its last chain.
  void return_to_batch(TaskRef task, std::span<const JobPtr> jobs, std::unique_lock<std::mutex> lock);
  /// Called with the mutex held.
  void learn_from_run(const Job& job, const StepSession::Result& result, std::chrono::nanoseconds duration);
  /// Follows the last run of a chain that no transaction waits for. `last` is the job of that run.
  void settle_chain(std::vector<JobPtr> jobs, const JobPtr& last, std::shared_ptr<StepSession::OwnTransaction> own);

  // The watchdog's thread. All but the first are called with the mutex held.
  void watch(const std::stop_token& stopping);
  /// Writes the held log lines of the run at the site. Returns its job if that has no attempt to count the crash in.
  [[nodiscard]] JobPtr examine_crash(const CrashSite& site);
  void watch_task(Task& task);
  /// The other jobs of a slow job's chain go on without it.
  void split_chain(Task& task);
  void abandon(Task& task, std::shared_ptr<StepSession::OwnTransaction> own, const std::string& cause);
  [[nodiscard]] bool is_given_up(const Job& job, Instant now) const;
  [[nodiscard]] bool leaves_for_pause(const Job& job) const;
  [[nodiscard]] bool is_unwanted(const Job& job, Instant now) const;
  [[nodiscard]] std::vector<JobPtr> remove_unwanted();

  const Context context_;
  const Settings settings_;
  const Tuning& tuning_ = settings_.tuning;
  EventHandler handler_;
  StepEnvironment environment_;
  BatchCommitter committer_;

  mutable std::mutex mutex_;  ///< guards the members up to the threads
  std::condition_variable changed_;
  std::condition_variable_any wake_watchdog_;
  std::vector<OperatorLimit> operator_limits_;
  StepProfiles profiles_;
  Scheduler scheduler_;
  std::list<Task> tasks_;
  std::size_t abandoned_ = 0;   ///< of these
  std::list<Instant> batches_;  ///< when each began, oldest first
  BatchPace pace_;
  EngineHealth health_{context_, settings_.step_limits};
  bool is_batch_posted_ = false;
  bool leaves_attempts_ = false;           ///< of jobs that the stop has given up
  std::set<const JobSource*> saturating_;  ///< had jobs in the last batch, which was full
  Phase phase_ = Phase::running;

  std::unique_ptr<WorkerPool> workers_;  ///< for batches and quick steps; keeps a thread even at the thread limit
  WorkerPool step_workers_;
  std::jthread watchdog_;
};

}  // namespace quadrille::runtime
