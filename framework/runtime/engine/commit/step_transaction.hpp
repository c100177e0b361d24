#pragma once

#include "runtime/engine/commit/batch_reader.hpp"
#include "runtime/engine/commit/deferred_resources.hpp"
#include "runtime/engine/commit/key_guard.hpp"
#include "runtime/engine/step_run.hpp"

namespace quadrille::runtime {

/// One transaction for a batch of jobs. It locks their keys and checks leases, duplicates and versions. Then it records
/// the jobs that have a result, and loads the others for their runs. No step runs in it.
class StepTransaction {
 public:
  /// Removes the jobs that cannot take part from `jobs`. `own` has the SQL of the only job, or is null.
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
  [[nodiscard]] Result run(Transaction& transaction, BatchOpening& opening, const Workers& workers);
  /// False if run() threw before it sent what the jobs have decided, so that none of them can be the cause.
  [[nodiscard]] bool reached_commit() const { return reached_commit_; }

 private:
  /// What the steps of run() share.
  struct Batch {
    const BatchOpening& opening;
    KeyGuard& keys;
    UnitOfWork& unit;
    BatchReader& reader;
    JobRows& rows;
    DeferredResources& deferred;
  };

  /// Keeps the jobs that may work on their keys now.
  void select(KeyGuard& keys);
  void discard_doubtful_decision(Job& job, const std::set<DecisionMark>& selected) const;
  /// Stops as soon as a job is outdated.
  void work_and_commit(Batch& batch, const Workers& workers);
  /// Does for each job what its stage says.
  void carry_out(std::span<const JobPtr> jobs, Batch& batch);
  /// Waits briefly for the decisions of the loaded jobs, which saves reading their rows in a second transaction.
  /// Returns the jobs that can be recorded now.
  [[nodiscard]] std::vector<JobPtr> run_quick(const Workers& workers);

  /// Leaves the answer in the job's result. A job that has to wait for another step's call fails with that wait.
  void admit(Job& job, JobRows& rows);
  void load(Job& job, Batch& batch);
  void begin_attempt(Job& job, Batch& batch);

  /// These return false if the job's result no longer holds.
  [[nodiscard]] bool record(const JobPtr& job, Batch& batch);
  [[nodiscard]] bool adopt(const JobPtr& job, const Decided& decided, Batch& batch);
  [[nodiscard]] static bool is_current(Job& job, const Decision& decision, Batch& batch);
  [[nodiscard]] bool write_decision(const JobPtr& job, const Decided& decided, Batch& batch);
  /// Called while the exception of a decision's write is handled.
  void blame_for_write(Job& job, const Decision& decision, const Batch& batch);
  void record_failed_attempt(const Job& job, Failure& failure, JobRows& rows) const;
  void fail(Job& job, Failure failure) const;

  void write_rows(Batch& batch);
  void commit(Batch& batch);
  /// Follows the commit, or a transaction that had nothing to write.
  void advance_jobs(UnitOfWork& unit);
  void reach(FaultPoint JobSource::Traits::* point) const;

  StepEnvironment& environment_;
  std::vector<JobPtr>& jobs_;
  const StepSession::OwnTransaction* const own_;
  std::set<DecisionMark> adopted_;
  std::vector<SagaRecords::Correlation> correlations_;
  std::map<StreamName, std::string> opened_waits_;  ///< see NoticeWaits::add_opened()
  CommitInvariants invariants_;
  bool all_bound_ = false;  ///< of the correlations; the store sets it during the commit
  bool reached_commit_ = false;
  Result result_;
};

}  // namespace quadrille::runtime
