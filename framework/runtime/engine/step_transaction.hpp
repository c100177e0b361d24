#pragma once

#include "runtime/engine/key_guard.hpp"
#include "runtime/engine/step_session.hpp"
#include "runtime/fencing/lease_keeper.hpp"
#include "runtime/steps/event_handler.hpp"

namespace quadrille::runtime {

/// What the transactions of one instance share.
struct StepEnvironment {
  const Part& part;
  const EventHandler& handler;
  const LeaseKeeper& leases;
  const Clock& clock;
  const Limits limits;
  const StepLimits step_limits;
  const std::uint32_t max_crashes;
  const std::function<void(const Job&, const StepUsage&)> observe;
  Orphans orphans;
  KnownBalances balances;
  std::recursive_mutex service_mutex;
  std::mutex cache_mutex;
  KnownAggregates cache{2'000, 16U << 20U};

  /// Held while steps run. Locks nothing unless the settings allow only one step at a time.
  [[nodiscard]] std::unique_lock<std::recursive_mutex> lock_service();
};

/// Runs a job's steps on `aggregates`. Stores the decision or failure in the job, unless the run was revoked.
StepSession::Exit run_steps(StepEnvironment& environment, StepSession& session, const JobPtr& job,
                            std::map<std::string, Folded>& aggregates, bool follows);

/// The one transaction in which deliveries, pending messages, timers and commands take effect: key locks, lease
/// check, inbox claim, version check, steps, append and outbox.
class StepTransaction {
 public:
  StepTransaction(StepEnvironment& environment, StepSession& session, std::span<const JobPtr> jobs)
      : environment_(environment), session_(session), jobs_(jobs) {}

  struct Result {
    bool committed = false;  ///< false: the caller rolls back, and the jobs are planned again
    /// What the commit means for a job. The others return to their queues.
    std::map<const Job*, Move> moves;
    std::vector<Outbox::Entry> recorded;
    Tally tally;
    /// The watchdog took the transaction and all other jobs away while this job ran.
    JobPtr evicted;
    bool abandoned = false;  ///< it took that job too
  };
  /// Throws what the store throws.
  [[nodiscard]] Result run();
  /// False if run() threw before the jobs had run, so that none of them can be the cause.
  [[nodiscard]] bool reached_commit() const { return reached_commit_; }

 private:
  void run_admitted(std::span<const JobPtr> jobs, KeyGuard& guard);
  [[nodiscard]] JobRows read(std::span<const JobPtr> jobs, UnitOfWork& unit, TimePoint now);
  /// These return false if the transaction must not commit.
  [[nodiscard]] bool carry_out(const JobPtr& job, JobRows& rows, UnitOfWork& unit, KeyGuard& guard);
  [[nodiscard]] bool run_inline(const JobPtr& job, UnitOfWork& unit, bool follows);
  [[nodiscard]] bool adopt(Job& job, UnitOfWork& unit, bool applied);
  void commit(JobRows& rows, UnitOfWork& unit);
  void reach(FaultPoint JobSource::Traits::* point) const;

  StepEnvironment& environment_;
  StepSession& session_;
  std::span<const JobPtr> jobs_;
  std::set<std::string> keys_;            ///< of the jobs so far
  std::chrono::nanoseconds slow_time_{};  ///< spent in slow steps
  std::unique_ptr<BatchResources> resources_;
  std::multimap<std::string, JobPtr> resource_users_;
  bool reached_commit_ = false;
  Result result_;
};

}  // namespace quadrille::runtime
