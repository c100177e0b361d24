#pragma once

#include "runtime/engine/commit/batch_opening.hpp"
#include "runtime/engine/commit/commit_invariants.hpp"
#include "runtime/engine/step_environment.hpp"

namespace quadrille::runtime {

/// Reads the rows and aggregates of one transaction's jobs in one round trip, and verifies their leases. It then knows
/// whether a decision has seen all events of its aggregates.
class BatchReader {
 public:
  BatchReader(StepEnvironment& environment, Transaction& transaction, UnitOfWork& unit, TimePoint now)
      : environment_(environment), transaction_(transaction), unit_(unit), now_(now) {}

  /// Claims the messages that are to be recorded. Cancels a job whose lease has expired, and throws Error(retry) if
  /// another instance has taken a lease. The leases stay locked until the transaction ends.
  [[nodiscard]] JobRows read(BatchOpening& opening, std::span<const JobPtr> jobs, CommitInvariants& invariants);
  /// Prepares the recording of jobs whose rows were read before they decided. Their claims are left to the commit,
  /// which fails if one is taken.
  void assume_claimed(std::span<const JobPtr> decided, JobRows& rows);
  [[nodiscard]] const std::vector<Inbox::Key>& assumed_claims() const { return assumed_claims_; }

  /// Gives the job its aggregates, except those that an earlier job of its chain has.
  void load_aggregates(Job& job);
  /// The versions that the loaded aggregates had in the cache.
  [[nodiscard]] const std::vector<StreamRest>& cached_versions() const { return cached_versions_; }
  /// False if another transaction or an earlier decision of this one has appended to the aggregate since `seen`.
  [[nodiscard]] bool is_current(const StreamRest& seen) const;
  /// The transaction will append these events.
  void note_appended(std::span<const Event> events);

 private:
  /// What the jobs need, gathered for one question to the store.
  struct Needs {
    RowRequest rows;
    std::vector<Lease> leases;
    std::set<std::string> aggregates;  ///< of the jobs that are loaded
    std::vector<std::string> call_keys;
    std::vector<std::string_view> claiming_keys;
  };
  void add_lease(Job& job, std::vector<Lease>& leases) const;
  void add_needs(Job& job, Needs& needs);
  void note_basis(const Job& job);
  [[nodiscard]] BatchStart ask(BatchOpening& opening, const Needs& needs);
  [[nodiscard]] JobRows rows_from(BatchStart start, const RowRequest& request);

  StepEnvironment& environment_;
  Transaction& transaction_;
  UnitOfWork& unit_;
  const TimePoint now_;
  std::map<StreamName, std::uint64_t> versions_;    ///< of the decisions' aggregates, with the events so far
  std::multimap<std::string, StreamRest> to_load_;  ///< by key: from where the cached aggregates have to be continued
  std::map<StreamName, History> new_events_;        ///< after those versions and places
  std::vector<StreamRest> cached_versions_;
  std::vector<Inbox::Key> assumed_claims_;
};

}  // namespace quadrille::runtime
