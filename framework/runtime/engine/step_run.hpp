#pragma once

#include "runtime/engine/step_sql/step_session.hpp"

namespace quadrille::runtime {

/// Loaded jobs that share keys run one after the other, each on the uncommitted decisions of those before it.
struct Chain {
  std::map<std::string, Folded> aggregates;
  DecisionMark last;
};

/// Groups loaded jobs by the keys that they share, and keeps their order.
[[nodiscard]] std::vector<std::vector<JobPtr>> chains_of(std::span<const JobPtr> jobs);

/// One run of a job's steps on a worker.
class StepRun {
 public:
  /// Takes what the run needs out of the job, which belongs to another thread once the session is abandoned.
  StepRun(StepEnvironment& environment, JobPtr its_job, Chain& chain, StepProfiles::Habits habits);

  /// Stores the decision or the failure in the job, or the terms of its next run. Nothing if it was abandoned.
  [[nodiscard]] std::optional<StepSession::Result> run();

  const JobPtr job;
  const Instant began;
  StepSession session;

 private:
  [[nodiscard]] std::optional<Failure> decide();
  /// Leaves in the job what its next run needs to know about this one's SQL and calls.
  void keep_for_next_run(const StepSession::Result& result, const std::optional<Failure>& failure);
  void store_failure(Failure failure);
  void store_decision(StepSession::Result& result);

  StepEnvironment& environment_;
  Chain& chain_;
  UnitOfWork unit_;
  LoadedAggregates::NewEvents new_events_;
};

}  // namespace quadrille::runtime
