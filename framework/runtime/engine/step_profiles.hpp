#pragma once

#include "runtime/common/step_limits.hpp"
#include "runtime/engine/job.hpp"

#include <limits>

namespace quadrille::runtime {

/// How a run of a step behaved.
struct StepUsage {
  std::chrono::nanoseconds own_time{};
  std::chrono::nanoseconds database_time{};
  std::chrono::nanoseconds sql_time{};  ///< the part of database_time in the step's own statements
  bool called_outside = false;
  bool leaves_batch = false;  ///< see NeedsOwnTransaction
  bool never_batch = false;
  bool touched_database = false;
  bool database_failed = false;  ///< the step may have caught the error
  bool failed = false;
  bool was_busy = false;  ///< it has given up waiting for a lock or a connection

  static constexpr std::chrono::milliseconds max_cost{5};
  /// Quadrille's own statements are slow only while they wait for a lock, which says nothing about the step.
  [[nodiscard]] std::chrono::nanoseconds cost() const { return was_busy ? own_time : own_time + sql_time / 10; }
  [[nodiscard]] bool slow() const { return cost() > max_cost; }
};

/// Decides which steps may run in a batch, and enforces the limits of the others. Not thread-safe.
class StepProfiles {
 public:
  /// A step joins batches after `trial_runs` fast runs.
  /// At most `max_busy` jobs that have found a lock or the connections busy run at once.
  StepProfiles(StepLimits limits, std::uint32_t trial_runs, std::size_t max_busy = 1)
      : limits_(std::move(limits)), trial_runs_(trial_runs), max_busy_(max_busy) {}

  [[nodiscard]] bool isolates(const Job& job);
  void observe(const Job& job, const StepUsage& usage);
  /// Takes a place within the limits of the job's steps, if there is one.
  [[nodiscard]] bool reserve(const Job& job, Instant now);
  /// `has_run`: false returns the job's share of a rate too.
  void release(const Job& job, bool has_run);
  /// The job's run takes long, so it no longer counts among the few trial runs and busy jobs that may run at once.
  void end_trial(const Job& job);

  /// A step that runs longer than this is evicted from its batch.
  static constexpr std::chrono::milliseconds batch_patience{100};

 private:
  struct Profile {
    StepLimit limit;
    bool always_isolated = false;
    std::uint32_t trials = 0;  ///< fast runs until it joins batches
    std::chrono::nanoseconds average_cost{};
    std::uint64_t runs_since_long = std::numeric_limits<std::uint32_t>::max();
    std::uint32_t running = 0;
    Instant next_start{};
    std::set<const Job*> on_trial{};
  };
  Profile& of(const std::string& step);

  const StepLimits limits_;
  const std::uint32_t trial_runs_;
  const std::size_t max_busy_;
  std::map<std::string, Profile> profiles_;
  std::set<const Job*> busy_;
  std::uint32_t running_ = 0;
};

/// The sum of the timeouts of the job's steps.
[[nodiscard]] std::chrono::milliseconds timeout_of(const Job& job, const StepLimits& limits);

}  // namespace quadrille::runtime
