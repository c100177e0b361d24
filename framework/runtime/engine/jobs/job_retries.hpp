#pragma once

#include "runtime/engine/jobs/rerun.hpp"
#include "runtime/engine/tuning.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace quadrille::runtime {

using Instant = std::chrono::steady_clock::time_point;

/// Counts the runs and commits of a job that were in vain, and says when and in which mode the next run takes place.
/// The mode never returns to an earlier one. None of this is stored.
class JobRetries {
 public:
  [[nodiscard]] Mode mode() const { return mode_; }
  /// A run was discarded. The next one has at least the mode that the reason asks for.
  void note_rerun(Rerun reason) {
    reasons_.push_back(reason);
    raise_mode(rule_of(reason).mode);
    if (reason != Rerun::outdated) return;
    if (has_competed()) raise_mode(Mode::direct);
    ++contentions_;
  }
  /// The next run does not build on uncommitted decisions.
  void leave_chain() { raise_mode(Mode::leading); }
  /// The reasons for reruns since the last call.
  [[nodiscard]] std::vector<Rerun> take_reasons() { return std::exchange(reasons_, {}); }

  /// Another transaction has outdated one of its runs.
  [[nodiscard]] bool has_competed() const { return contentions_ > 0; }
  [[nodiscard]] bool may_compete_again(const Tuning& tuning) const { return contentions_ < tuning.free_contentions; }

  /// A run has waited in vain for a lock or a connection. The next one starts later, and waits longer.
  void note_busy(Instant now, const Tuning& tuning) {
    not_before_ = now + lock_timeout(tuning);
    ++busy_runs_;
  }
  [[nodiscard]] bool was_busy() const { return busy_runs_ > 0; }
  [[nodiscard]] bool was_busy_too_often(const Tuning& tuning) const { return busy_runs_ > tuning.free_busy_runs; }
  [[nodiscard]] std::chrono::milliseconds lock_timeout(const Tuning& tuning) const {
    return tuning.lock_timeout_after(busy_runs_);
  }

  /// A transaction with the job's result has failed. Any of its jobs may have been the cause.
  void note_failed_commit() { ++failed_commits_; }
  /// The job's writes are sent separately, to find out whether they make commits fail.
  [[nodiscard]] bool is_suspected(const Tuning& tuning) const { return failed_commits_ >= tuning.commits_before_blame; }

  /// The scheduler leaves the job alone until then.
  [[nodiscard]] Instant not_before() const { return not_before_; }
  void wait_until(Instant time) { not_before_ = time; }
  /// The same after an error or a blocked key. Callers lengthen the pause with the number of such delays.
  void delay_until(Instant time) {
    not_before_ = time;
    ++delays_;
  }
  [[nodiscard]] std::uint32_t delays() const { return delays_; }

 private:
  void raise_mode(Mode mode) { mode_ = std::max(mode_, mode); }

  Mode mode_ = Mode::following;
  std::vector<Rerun> reasons_;
  std::uint32_t contentions_ = 0;
  std::uint32_t busy_runs_ = 0;
  std::uint32_t failed_commits_ = 0;
  std::uint32_t delays_ = 0;
  Instant not_before_{};
};

}  // namespace quadrille::runtime
