#pragma once

#include "ports/pipeline.hpp"
#include "runtime/engine/commit/key_guard.hpp"

#include <algorithm>
#include <atomic>

namespace quadrille::runtime {

/// Decides whether a batch saves round trips by assuming the usual results of its statements; see Pipeline. A wrong
/// assumption costs a whole transaction, so there is a pause after any sign of trouble. Thread-safe.
class Assumptions {
 public:
  explicit Assumptions(const Tuning& tuning) : tuning_(tuning) {}

  [[nodiscard]] bool are_allowed(std::span<const JobPtr> jobs, Instant now) const {
    return now >= paused_until_.load() && std::ranges::none_of(jobs, has_met_trouble);
  }
  void note_wrong(Instant began) { paused_until_ = began + tuning_.no_assumptions_for; }

 private:
  /// Such a job is likely to find a lock or an attempt on its key.
  static bool has_met_trouble(const JobPtr& job) {
    if (job->about.isolate || job->attempt.was_interrupted()) return true;
    return job->retries.delays() > 0 || job->retries.has_competed();
  }

  const Tuning& tuning_;
  std::atomic<Instant> paused_until_{};
};

/// Assumes that the keys of a batch are free, and have no attempts but those of its jobs.
class AssumedKeys final : public BatchOpening {
 public:
  AssumedKeys(KeyLocks& locks, Pipeline& pipeline, std::span<const JobPtr> jobs, const std::string& owner)
      : BatchOpening(locks), pipeline_(pipeline) {
    for (const auto& job : jobs)
      if (job->attempt.exists())
        for (auto& [key, attempt] : attempts_of(*job, owner)) assumed_.attempts[key] = std::move(attempt);
  }

  [[nodiscard]] KeyLocks::State lock(std::span<const std::string> keys) override {
    pipeline_.assume_locked(keys, assumed_.attempts);
    return std::move(assumed_);
  }

 private:
  Pipeline& pipeline_;
  KeyLocks::State assumed_;
};

}  // namespace quadrille::runtime
