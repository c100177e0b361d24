#pragma once

#include "runtime/engine/commit_invariants.hpp"
#include "runtime/engine/step_run.hpp"

namespace quadrille::runtime {

/// One transaction for a batch of jobs. It locks their keys and checks leases, duplicates and versions. Then it records
/// the jobs that have a result, and loads the others for their runs. No step runs in it.
class StepTransaction {
 public:
  /// Removes the jobs that cannot take part from `jobs`. `own` is that of the only job, or null.
  StepTransaction(StepEnvironment& environment, std::vector<JobPtr>& jobs, const StepSession::OwnTransaction* own)
      : environment_(environment), jobs_(jobs), own_(own) {}

  struct Result {
    bool committed = false;
    /// Their results no longer hold. The caller rolls back, and tries the others again.
    std::vector<JobPtr> outdated;
    std::vector<Outbox::Entry> recorded;
    Tally tally;
  };
  /// Gives chains to the workers, and takes back those that decide at once. Returns the jobs that stay there.
  using Workers = std::function<std::set<JobPtr>(std::vector<std::vector<JobPtr>> chains)>;
  /// Moves the jobs that have succeeded to the stage `running` or `done`. Throws what the store throws.
  /// Jobs that need no attempt can be loaded and recorded by the same transaction.
  /// With `may_assume`, it uses the transaction as a Pipeline if it can.
  [[nodiscard]] Result run(Transaction& transaction, const Workers& workers, bool may_assume);
  /// False if run() threw before it sent what the jobs have decided, so that none of them can be the cause.
  [[nodiscard]] bool reached_commit() const { return reached_commit_; }

 private:
  void select(KeyGuard& guard);
  [[nodiscard]] JobRows read(Transaction& transaction, UnitOfWork& unit, TimePoint now);
  /// What read() would find for the only job, as long as it has its attempt.
  [[nodiscard]] JobRows assume(Transaction& transaction, UnitOfWork& unit, TimePoint now);
  /// The claims of these jobs are left to the commit, which fails if one is taken.
  void assume_claimed(std::span<const JobPtr> decided, JobRows& rows);
  void carry_out(std::span<const JobPtr> jobs, JobRows& rows, UnitOfWork& unit, KeyGuard& guard);
  /// Returns the loaded jobs that can be recorded now.
  [[nodiscard]] std::vector<JobPtr> run_quick(const Workers& workers, JobRows& rows);
  [[nodiscard]] bool admit(Job& job, JobRows& rows);
  void load(Job& job, JobRows& rows, UnitOfWork& unit, KeyGuard& guard);
  /// These return false if the job's result no longer holds.
  [[nodiscard]] bool record(const JobPtr& job, JobRows& rows, UnitOfWork& unit, KeyGuard& guard);
  [[nodiscard]] bool adopt(const JobPtr& job, const Decision& decision, JobRows& rows, UnitOfWork& unit);
  [[nodiscard]] bool is_current(Job& job, const Decision& decision, JobRows& rows);
  void send_statements(Transaction& transaction);
  void commit(JobRows& rows, UnitOfWork& unit);
  void reach(FaultPoint JobSource::Traits::* point) const;

  StepEnvironment& environment_;
  std::vector<JobPtr>& jobs_;
  const StepSession::OwnTransaction* const own_;
  const bool is_optimistic_ = own_ != nullptr && own_->is_optimistic && !jobs_.front()->has_copy;
  Pipeline* pipeline_ = nullptr;
  std::map<StreamName, std::uint64_t> versions_;  ///< of the decisions' aggregates, with the events so far
  std::multimap<std::string, StreamRest> to_load_;
  std::map<StreamName, History> histories_;
  std::vector<Inbox::Key> last_claims_;  ///< of the jobs that it has loaded and recorded
  std::set<DecisionMark> adopted_;
  std::unique_ptr<BatchResources> resources_;
  std::vector<std::pair<std::string, JobPtr>> resource_users_;
  std::vector<const DeferredStatement*> statements_;
  std::vector<JobPtr> authors_;  ///< of these
  std::vector<SagaRecords::Correlation> correlations_;
  bool all_bound_ = false;                          ///< of these
  std::map<StreamName, std::string> opened_waits_;  ///< see NoticeWaits::add_opened()
  CommitInvariants invariants_;
  bool reached_commit_ = false;
  Result result_;
};

}  // namespace quadrille::runtime
