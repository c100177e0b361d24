#pragma once

#include "runtime/engine/jobs/job.hpp"

#include <atomic>
#include <span>
#include <vector>

namespace quadrille::runtime {

/// A withdrawal that waits for its retry when a notice arrives. A late success ends it like a refusal by the provider.
/// Its changes before the call then have to precede those of that success, so they commit with the notice.
class OvertakenWithdrawal {
 public:
  /// `calls` include the pending ones of the wait's aggregate.
  void find(std::span<const CallRecord> calls, const Cause& wait);
  /// Runs the notice's step. Throws Contention if that has to run again, after the withdrawal.
  void run(UnitOfWork& unit, const Part& part, const PlannedStep& step, const google::protobuf::Message& notice,
           const Cause& wait);
  /// The step's decision commits.
  void record(JobRows& rows, const Job& job, const telemetry::Log& log) const;

 private:
  std::vector<CallRecord> calls_;
  std::atomic<bool> is_paid_ = false;  ///< a run that has timed out may still set it
};

}  // namespace quadrille::runtime
