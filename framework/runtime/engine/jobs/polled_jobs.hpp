#pragma once

#include "core/recurring.hpp"
#include "runtime/engine/jobs/job.hpp"
#include "runtime/steps/retry_policy.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>

namespace quadrille::runtime {

/// The jobs that a source has read from a table and that are still in the engine. Thread-safe.
class PolledJobs {
 public:
  /// For each step.
  static constexpr std::size_t capacity = 1000;

  /// The step of each job, by the id of its row.
  [[nodiscard]] std::map<std::string, std::string> snapshot() const {
    const std::scoped_lock lock(mutex_);
    return jobs_;
  }
  /// Whether the step's jobs have used up its share of memory.
  [[nodiscard]] bool is_large(const std::string& step) const {
    constexpr std::size_t max_bytes = 16U << 20U;
    const std::scoped_lock lock(mutex_);
    return bytes_.contains(step) && bytes_.at(step) >= max_bytes;
  }
  void add(std::span<const JobPtr> jobs) {
    const std::scoped_lock lock(mutex_);
    for (const auto& job : jobs) {
      jobs_[job->about.row_id] = job->about.row_step;
      bytes_[job->about.row_step] += job->about.bytes;
    }
  }
  void remove(std::span<const JobPtr> jobs) {
    const std::scoped_lock lock(mutex_);
    for (const auto& job : jobs) {
      jobs_.erase(job->about.row_id);
      bytes_[job->about.row_step] -= job->about.bytes;
      if (const auto* failure = job->result.failure(); failure != nullptr && failure->kind == Failure::Kind::left)
        note_left();
    }
    // A poll reads the rows of running jobs again, so it is rarer when there are many.
    task_.wake(Recurring::Pause(jobs_.size() / 5));
  }
  /// A row was left to another version of the participant.
  void note_left() { has_left_ = true; }
  /// The time up to which a poll takes rows. While this instance leaves rows to a newer version, it lags a little, so
  /// that an instance of that version finds them first.
  [[nodiscard]] TimePoint due_by(TimePoint now, bool has_newer_version) {
    constexpr std::chrono::seconds head_start{2};
    if (has_left_.exchange(false)) lags_until_ = now + 2 * RetryPolicy::version_interval;
    return has_newer_version && now < lags_until_ ? now - head_start : now;
  }
  /// More rows may be due.
  void wake() { remove({}); }
  void start(Recurring::Task poll) {
    task_.start([this, poll = std::move(poll)] {
      const auto pause = poll();
      const std::scoped_lock lock(mutex_);
      return pause ? std::optional(*pause + Recurring::Pause(jobs_.size() / 5)) : pause;
    });
  }
  void stop() { task_.stop(); }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, std::string> jobs_;
  std::map<std::string, std::size_t> bytes_;  ///< by step
  std::atomic<bool> has_left_ = false;
  TimePoint lags_until_{};  ///< belongs to the thread that polls
  Recurring task_;
};

}  // namespace quadrille::runtime
