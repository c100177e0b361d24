#pragma once

#include "runtime/engine/step_environment.hpp"

namespace quadrille::runtime {

/// Carries out the uses of counted resources that the steps of a batch have deferred. Each step has
/// relied on a predicted result. If the real one differs, its job runs again.
class DeferredResources {
 public:
  /// `jobs`: those of the batch, whose holds are read together.
  DeferredResources(StepEnvironment& environment, Transaction& transaction, std::span<const JobPtr> jobs);

  /// Takes the uses of the job's decision. False if one has another result than the step has relied on. Throws
  /// StaleBalance if that turns out for an earlier job.
  [[nodiscard]] bool add(const JobPtr& job, const Deferred& deferred);

  /// Changes each resource once. Other transactions wait for these rows, so this comes last before the commit.
  void write_resources();

  void note_commit() { resources_.committed(); }
  /// A balance has left the range that gives the same results. The next batch locks these resources first.
  void note_stale_balance() { resources_.was_stale(); }
  [[nodiscard]] std::vector<JobPtr> users_of(const std::string& resource) const;

 private:
  [[nodiscard]] bool use_resource(const JobPtr& job, const ResourceUse& use);

  Transaction& transaction_;
  BatchResources resources_;
  std::vector<std::pair<std::string, JobPtr>> resource_users_;
};

}  // namespace quadrille::runtime
