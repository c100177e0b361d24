#pragma once

#include "runtime/common/step_limits.hpp"
#include "runtime/engine/job.hpp"

namespace quadrille::runtime {

/// How a run of a step behaved.
struct StepUsage {
  std::chrono::nanoseconds own_time{};
  std::chrono::nanoseconds database_time{};
  std::chrono::nanoseconds sql_time{};  ///< the part of database_time in the step's own statements
  bool called_outside = false;
  bool touched_database = false;
  bool database_failed = false;  ///< the step may have caught the error
  bool failed = false;

  static constexpr std::chrono::milliseconds max_cost{5};
  /// Quadrille's own statements are slow only while they wait for a lock. A wait for another batch's commit does not
  /// count, because a step outside a batch would wait longer. A wait of over half a second would hold up the batch.
  [[nodiscard]] std::chrono::nanoseconds cost() const {
    const auto long_wait = database_time - sql_time - std::chrono::milliseconds(500);
    return own_time + sql_time / 10 + std::max(long_wait, std::chrono::nanoseconds(0));
  }
  [[nodiscard]] bool slow() const { return cost() > max_cost; }
};

/// Decides which steps may run in a batch, and enforces the limits of the others. Not thread-safe.
class StepProfiles {
 public:
  /// A step joins batches after `trial_runs` fast runs.
  StepProfiles(StepLimits limits, std::uint32_t trial_runs) : limits_(std::move(limits)), trial_runs_(trial_runs) {}

  [[nodiscard]] bool isolates(const Job& job);
  void observe(const Job& job, const StepUsage& usage);
  /// Takes a place within the limits of the job's steps, if there is one.
  [[nodiscard]] bool reserve(const Job& job, Instant now);
  void release(const Job& job);

  /// A step that runs longer than this is evicted from its batch.
  static constexpr std::chrono::milliseconds batch_patience{100};

 private:
  struct Profile {
    StepLimit limit;
    bool always_isolated = false;
    std::uint32_t trials = 0;  ///< fast runs until it joins batches
    std::chrono::nanoseconds average_cost{};
    std::uint32_t running = 0;
    Instant next_start{};
  };
  Profile& of(const std::string& step);

  const StepLimits limits_;
  const std::uint32_t trial_runs_;
  std::map<std::string, Profile> profiles_;
};

/// The sum of the timeouts of the job's steps.
[[nodiscard]] std::chrono::milliseconds timeout_of(const Job& job, const StepLimits& limits);

}  // namespace quadrille::runtime
