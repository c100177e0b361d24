#pragma once

#include "contract/model.hpp"
#include "runtime/common/step_limits.hpp"
#include "runtime/engine/jobs/job.hpp"

namespace quadrille::runtime {

/// Knows which steps run under an attempt, and enforces the steps' limits. Not thread-safe.
class StepProfiles {
 public:
  /// At most `max_busy` jobs that have found a lock or the connections busy run at once.
  StepProfiles(StepLimits limits, Tuning tuning, std::size_t max_busy = 1)
      : limits_(std::move(limits)), tuning_(std::move(tuning)), max_busy_(max_busy) {}

  [[nodiscard]] const Tuning& tuning() const { return tuning_; }
  /// Whether the job runs alone on its keys, under an attempt.
  [[nodiscard]] bool isolates(const Job& job);
  /// Whether its steps have lately needed a transaction of their own.
  [[nodiscard]] bool expects_own_transaction(const Job& job) {
    return std::ranges::any_of(job.about.steps, [this](const auto& step) { return of(step).runs_under_attempt > 0; });
  }
  [[nodiscard]] bool is_paused(const std::set<std::string>& steps) const {
    return std::ranges::any_of(steps, [this](const auto& step) { return runtime::is_paused(limits_, step); });
  }
  [[nodiscard]] bool has_limit(const std::set<std::string>& steps) {
    return std::ranges::any_of(steps, [this](const auto& step) { return of(step).has_limit; });
  }
  /// The starts per second that this instance has, or 0 without such a limit.
  [[nodiscard]] double rate_of(const std::string& step) { return of(step).limit.rate; }
  struct Habits {
    bool is_slow = false;    ///< it calls, or takes long in its own code
    bool is_serial = false;  ///< its limit allows one run at a time, so the next run relies on this one's commit
  };
  [[nodiscard]] Habits habits_of(const Job& job);
  void observe(const Job& job, std::chrono::nanoseconds own_time, bool has_called);
  /// The job has needed a transaction of its own, so the next runs of its steps start under an attempt.
  void note_own_transaction(const Job& job) {
    for (const auto& step : job.about.steps) of(step).runs_under_attempt = tuning_.runs_under_attempt;
  }
  /// Its transaction waits for SerialLock::for_calls, so more than a few runs of its steps would only use up their
  /// time.
  void note_calls_serially(const Job& job) {
    for (const auto& step : job.about.steps) of(step).max_running = 2 * max_busy_ + 2;
  }
  /// Takes the place of the limits so far. A step that runs keeps its place.
  void set_limits(StepLimits limits);
  [[nodiscard]] const StepLimits& limits() const { return limits_; }
  /// This instance gets that share of the step's total rate.
  void share_rate(const std::string& step, double share);
  /// Takes a place within the limits of the job's steps, if there is one.
  [[nodiscard]] bool reserve(const Job& job, Instant now);
  /// Gives that place back. A job whose code has not run gives back its share of a rate too.
  void release(const Job& job);
  /// The job has run for longer than it waits for a lock.
  void end_busy(const Job& job) { busy_.erase(&job); }

 private:
  struct Profile {
    StepLimit limit;
    bool has_limit = false;
    bool has_called = false;
    std::uint64_t quick_runs = 0;
    std::uint64_t slow_in_a_row = 0;
    std::uint64_t very_slow_in_a_row = 0;
    std::uint32_t runs_under_attempt = 0;
    std::size_t max_running = SIZE_MAX;
    std::uint32_t running = 0;
    Instant next_start{};
  };
  Profile& of(const std::string& step);
  void assign_limit(const std::string& step, Profile& profile) const;
  /// Only a step that has proved quick and has never called saves the commit of an attempt.
  [[nodiscard]] bool needs_attempts(const Profile& profile) const;

  StepLimits limits_;
  const Tuning tuning_;
  const std::size_t max_busy_;
  std::map<std::string, Profile> profiles_;
  std::set<const Job*> busy_;
  std::uint32_t running_ = 0;
};

/// A paused step has the concurrency 0. An operator's rate takes the place of the configured total rate.
[[nodiscard]] StepLimits with_operator_limits(StepLimits configured, std::span<const OperatorLimit> of_operators,
                                              const contract::Participant& participant);

/// The sum of the timeouts of the job's steps.
[[nodiscard]] std::chrono::milliseconds timeout_of(const Job& job, const StepLimits& limits);

}  // namespace quadrille::runtime
