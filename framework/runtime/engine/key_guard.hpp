#pragma once

#include "ports/pipeline.hpp"
#include "runtime/engine/job.hpp"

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

/// Ends the lease owner name of an instance that keeps call records.
inline constexpr const char* keeps_call_records = "+c";

/// The attempt of code that runs without one on its keys, as after its timeout. It holds up only its own job.
[[nodiscard]] KeyLocks::Attempt counting_attempt(const Job& job, const std::string& owner);

/// Decides within one transaction which jobs may work on their keys, and maintains their attempts.
class KeyGuard {
 public:
  /// Locks the keys of the jobs. `max_crashes` limits CrashCount::own. With `trusts_attempts` it reads nothing, and the
  /// commit fails unless the jobs still have their attempts. With a `pipeline`, it assumes that the keys have only
  /// those.
  KeyGuard(KeyLocks& locks, Orphans& orphans, std::span<const JobPtr> jobs, std::string owner,
           std::uint32_t max_crashes, bool trusts_attempts = false, Pipeline* pipeline = nullptr);

  /// If false, the job's state tells the scheduler what happens next.
  [[nodiscard]] bool admit(Job& job, const Clock& clock);
  void begin_attempt(Job& job, TimePoint now, std::chrono::milliseconds timeout);
  /// The rows of a job that has an open call stay with no starts, as a reservation that keeps instances without call
  /// records away from its keys. Other instances go by the call records.
  void end_attempt(const Job& job, bool admitted, TimePoint now);
  void write();

 private:
  [[nodiscard]] bool admit_to(const std::string& key, Job& job, const Clock& clock);

  KeyLocks& locks_;
  Orphans& orphans_;
  const std::string owner_;
  const std::uint32_t max_crashes_;
  const bool trusts_attempts_;
  KeyLocks::State found_;
  std::vector<KeyLocks::Attempt> begun_;
  std::vector<KeyLocks::Attempt> ended_;
};

}  // namespace quadrille::runtime
