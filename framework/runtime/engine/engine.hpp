#pragma once

#include "core/worker_pool.hpp"
#include "runtime/common/drive.hpp"
#include "runtime/engine/crash_witness.hpp"
#include "runtime/engine/scheduler.hpp"
#include "runtime/engine/step_transaction.hpp"
#include "runtime/outbox/relay.hpp"
#include "telemetry/instruments.hpp"

#include <condition_variable>
#include <list>
#include <thread>

namespace quadrille::runtime {

/// Runs jobs in order within a key and concurrently across keys: framework/docs/internals/architecture.md. Thread-safe.
class Engine {
 public:
  struct Settings {
    std::size_t batch = 100;
    int database_connections = 8;
    std::uint32_t max_attempts = 12;
    std::uint32_t trial_runs = 3;  ///< fast runs before a step joins batches
    Limits limits;
    StepLimits step_limits;
    Drive drive = Drive::threads;
  };
  /// What the engine and its sources work with. Everything outlives them.
  struct Context {
    const Part& part;
    Store& store;
    const LeaseKeeper& leases;
    const Clock& clock;
    const telemetry::Log& log;
    telemetry::Instruments& instruments;
    Stopper& stopper;
    std::function<void(std::vector<Outbox::Entry>)> publish;
  };

  /// Throws Error(stop) if a limit names no step.
  Engine(Context context, Settings settings);
  /// Waits for steps that still run.
  ~Engine();

  void submit(std::vector<JobPtr> jobs);
  /// Waits until the queues have room for another batch of the source's jobs. False after the timeout.
  [[nodiscard]] bool await_room(const JobSource& source, std::chrono::milliseconds timeout);
  /// A source keeps the result while it reads messages, which runs their upcasters. Null if it must not read now.
  [[nodiscard]] std::shared_ptr<void> begin_reading();
  /// Hands back matching jobs that have waited a second for a limit or for their key, and have not begun.
  [[nodiscard]] std::vector<JobPtr> withdraw_held_up(const std::function<bool(const Job&)>& matches);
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
  /// The work of one thread: a batch, or one isolated job.
  struct Task {
    Task(Engine& engine, std::vector<JobPtr> its_jobs, StepSession::Mode mode);
    const std::vector<JobPtr> jobs;
    const Instant began;
    StepSession session;
    bool reported = false;
    bool is_excused = false;
  };
  static constexpr std::size_t max_step_threads = 2048;
  static constexpr std::size_t few_tasks = 8;
  using TaskPtr = std::shared_ptr<Task>;

  // engine.cpp. These three are called with the mutex held.
  [[nodiscard]] TaskPtr next_batch(const std::string& only_key = {});
  void start_batch();
  void forget(const TaskPtr& task);
  void run_batches(TaskPtr task, const std::string& only_key = {});
  void launch(const TaskPtr& task);
  void run_isolated(const TaskPtr& task);
  void conclude_isolated(StepSession& session, const JobPtr& job);
  void transact(StepSession& session, std::span<const JobPtr> jobs);
  void note_error(std::span<const JobPtr> jobs, bool at_commit);
  /// Moves each job on after its transaction or its run. `result` is that of a transaction.
  void settle(std::span<const JobPtr> jobs, const StepTransaction::Result& result = {});
  static void notify_sources(std::vector<JobPtr> jobs);

  // watchdog.cpp
  void watch(const std::stop_token& stopping);
  void watch_task(const TaskPtr& task);
  [[nodiscard]] std::vector<JobPtr> remove_unwanted();
  /// Ends an exclusive run that takes long, once its attempt says so.
  void excuse(const TaskPtr& task);
  /// `job` is null unless the site is in one of this engine's steps.
  void record_crash(const CrashSite& site, const JobPtr& job);
  /// Records that this job ends the process, and that no other does. Empty: none of this engine does.
  void blame(const std::string& job) const;
  /// These two are called with the mutex held.
  void report_search(const Job& job);
  void sample();

  const Context context_;
  const Settings settings_;
  EventHandler handler_;
  StepEnvironment environment_;
  Places connections_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable_any wake_watchdog_;
  StepProfiles profiles_;
  Scheduler scheduler_;
  std::set<TaskPtr> tasks_;
  std::list<TaskPtr> batches_;  ///< those of the tasks that are batches, oldest first
  std::set<TaskPtr> abandoned_;
  std::set<const JobSource*> saturating_;  ///< had jobs in the last batch, which was full
  enum class Phase { running, stopping, aborting } phase_ = Phase::running;
  std::string hanging_;
  std::pair<Instant, std::string> longest_restart_delay_;  ///< its end and its report
  std::string last_error_;                                 ///< empty after a commit
  Instant failing_since_{};
  std::unique_ptr<WorkerPool> workers_;  ///< for batches; keeps a thread, so that results commit at the thread limit
  WorkerPool step_workers_;
  std::jthread watchdog_;
};

}  // namespace quadrille::runtime
