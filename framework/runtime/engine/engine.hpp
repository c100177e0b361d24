#pragma once

#include "core/worker_pool.hpp"
#include "runtime/common/batch_pace.hpp"
#include "runtime/common/drive.hpp"
#include "runtime/engine/crash_witness.hpp"
#include "runtime/engine/scheduler.hpp"
#include "runtime/engine/step_run.hpp"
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
    Tuning tuning;
    Limits limits;
    StepLimits step_limits;
    Drive drive = Drive::threads;
    std::set<std::string> notice_steps{};  ///< that have a route of Edge::notice()
    /// False in the test kit, whose timers and first calls never wait for the broker's messages.
    bool catches_up = true;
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
  /// Hands back matching jobs that have waited this long for a limit or for their key, and have not begun.
  [[nodiscard]] std::vector<JobPtr> withdraw_held_up(std::chrono::milliseconds time,
                                                     const std::function<bool(const Job&)>& matches);
  /// The jobs that have run, or have been delayed, for this long. They stay in the engine.
  [[nodiscard]] std::vector<JobPtr> slow_jobs(std::chrono::milliseconds time) const;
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
  /// A transaction that waits a moment for its chains. Guarded by the mutex.
  struct Waiter {
    std::set<JobPtr> unfinished;
    std::size_t runs = 0;  ///< that have ended
    bool has_left = false;
    std::condition_variable finished;
  };
  /// A chain of loaded jobs on its worker. Guarded by the mutex.
  struct Task {
    std::vector<JobPtr> jobs;
    std::shared_ptr<Waiter> waiter;
    std::size_t next = 0;    ///< the jobs before it have decided
    StepRun* run = nullptr;  ///< of that job
    bool is_slow = false;
    bool is_abandoned = false;
    bool is_reported = false;
    std::optional<KeyLocks::Attempt> counting{};  ///< of a run that has timed out, which may outlive its source
  };
  using TaskRef = std::list<Task>::iterator;
  static constexpr std::size_t few_tasks = 8;

  // engine.cpp
  /// Called with the mutex held.
  void start_batch();
  /// False if no job could be taken.
  bool run_batch(const std::string& only_key = {});
  /// `own` is the transaction of the only job, or null.
  /// Returns whether it has committed.
  bool transact(std::span<const JobPtr> jobs, std::shared_ptr<StepSession::OwnTransaction> own);
  void note_error(std::span<const JobPtr> jobs, bool at_commit);
  /// Hands jobs back to the scheduler, or to their sources if they are done.
  void settle(std::span<const JobPtr> jobs);
  static void notify_sources(std::vector<JobPtr> jobs);
  /// A job that runs again without a failed attempt records nothing in between, and the process may end meanwhile.
  void store_answers(std::span<const JobPtr> jobs) const;

  // workers.cpp
  void launch(std::vector<std::vector<JobPtr>> chains, const std::shared_ptr<Waiter>& waiter = nullptr);
  /// See StepTransaction::Workers.
  /// With Drive::steps, `late` gets the chains that are to run after the transaction.
  [[nodiscard]] std::set<JobPtr> run_briefly(std::vector<std::vector<JobPtr>> chains,
                                             std::vector<std::vector<JobPtr>>& late);
  void run_chain(TaskRef task);
  /// Called with the mutex held.
  void note_own_transaction(const Job& job, const char* reason);
  /// Commits a change of attempts. `what` describes it in a warning.
  void change_attempts(const char* what, const std::function<void(KeyLocks&)>& change) const;

  // watchdog.cpp. All but the first two are called with the mutex held.
  void watch(const std::stop_token& stopping);
  /// `uncounted` is the job at the site if it runs without an attempt.
  void record_crash(const CrashSite& site, const JobPtr& uncounted);
  void watch_task(Task& task);
  [[nodiscard]] std::vector<JobPtr> remove_unwanted();
  void report_restart_delay(const Job& job);
  void sample();

  const Context context_;
  const Settings settings_;
  const Tuning& tuning_ = settings_.tuning;
  EventHandler handler_;
  StepEnvironment environment_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable_any wake_watchdog_;
  StepProfiles profiles_;
  Scheduler scheduler_;
  std::list<Task> tasks_;
  std::size_t abandoned_ = 0;   ///< of these
  std::list<Instant> batches_;  ///< when each began, oldest first
  BatchPace pace_;
  std::atomic<Instant> assumes_from_{};  ///< see Pipeline
  bool is_batch_posted_ = false;
  bool leaves_attempts_ = false;                                    ///< of jobs that the stop has given up
  std::set<std::pair<std::string, std::string>> reported_reasons_;  ///< of own transactions, by step
  std::set<const JobSource*> saturating_;                           ///< had jobs in the last batch, which was full
  enum class Phase { running, stopping, aborting } phase_ = Phase::running;
  std::string hanging_;
  std::pair<Instant, std::string> longest_restart_delay_;  ///< its end and its report
  std::string last_error_;                                 ///< empty after a commit
  Instant failing_since_{};
  std::unique_ptr<WorkerPool> workers_;  ///< for batches and quick steps; keeps a thread even at the thread limit
  WorkerPool step_workers_;
  std::jthread watchdog_;
};

}  // namespace quadrille::runtime
