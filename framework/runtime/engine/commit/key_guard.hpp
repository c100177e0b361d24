#pragma once

#include "runtime/engine/commit/batch_opening.hpp"
#include "runtime/engine/jobs/job.hpp"

#include <mutex>

namespace quadrille::runtime {

/// Remembers since when attempts of dead instances block other jobs. The wait counts from first sight, because all
/// instances may have been down for longer than any fixed time. Thread-safe.
class Orphans {
 public:
  /// Longer than the broker takes to redeliver the interrupted message. It follows the job's restart delay.
  static constexpr std::chrono::seconds grace{30};
  [[nodiscard]] bool grace_is_over(const KeyLocks::Attempt& attempt, Instant now);

 private:
  std::mutex mutex_;
  Recent<std::string, Instant> seen_{10'000};
};

/// The attempt of code that runs without one on its keys, as after its timeout. It holds up only its own job.
[[nodiscard]] KeyLocks::Attempt counting_attempt(const Job& job, const std::string& owner);

/// The rows of the job's attempt, by key, as they are stored while no other instance has taken them over.
[[nodiscard]] std::map<std::string, KeyLocks::Attempt> attempts_of(const Job& job, const std::string& owner);

/// Decides within one transaction which jobs may work on their keys, and maintains their attempts.
class KeyGuard {
 public:
  /// Locks the keys of the jobs. `max_crashes` limits CrashCount::own.
  KeyGuard(BatchOpening& opening, Orphans& orphans, std::span<const JobPtr> jobs, std::string owner,
           std::uint32_t max_crashes);

  /// If false, the job's attempt and retries tell the scheduler what happens next.
  [[nodiscard]] bool admit(Job& job, const Clock& clock);
  void begin_attempt(Job& job, TimePoint now, std::chrono::milliseconds timeout);
  /// The rows of a job that has an open call stay with no starts, as a reservation that keeps instances without call
  /// records away from its keys. Other instances go by the call records.
  void end_attempt(const Job& job, TimePoint now);
  void write();

 private:
  /// Null if the key has no attempt row.
  [[nodiscard]] const KeyLocks::Attempt* find(const std::string& key) const;
  [[nodiscard]] bool owns_attempts_of(const Job& job) const;
  [[nodiscard]] bool admit_to(const std::string& key, Job& job, const Clock& clock);
  /// A dead instance has begun another job on the key. That job goes first, unless it does not come back.
  [[nodiscard]] bool may_replace_orphan(const KeyLocks::Attempt& attempt, const Clock& clock);
  /// A dead instance has begun this job. At first sight the job is turned back, so that the scheduler plans it under an
  /// attempt and after its restart delay.
  [[nodiscard]] bool resume_interrupted(const KeyLocks::Attempt& attempt, Job& job, const Clock& clock);
  /// Whether the transaction that records the job deletes this row on one of its keys.
  [[nodiscard]] bool ends_with_job(const KeyLocks::Attempt& attempt, const Job& job) const;
  /// A process that has ended without naming a cause is counted against all jobs that it was running.
  void share_blame_for_crashes();

  BatchOpening& opening_;
  Orphans& orphans_;
  const std::string owner_;
  const std::uint32_t max_crashes_;
  KeyLocks::State found_;
  std::vector<KeyLocks::Attempt> begun_;
  std::vector<KeyLocks::Attempt> ended_;
};

}  // namespace quadrille::runtime
