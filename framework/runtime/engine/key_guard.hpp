#pragma once

#include "runtime/engine/job.hpp"

#include <mutex>

namespace quadrille::runtime {

/// Remembers since when the attempts of dead instances are known. Waits count from first sight, because all
/// instances may have been down for longer than any fixed time. Thread-safe.
class Orphans {
 public:
  /// Longer than the broker takes to redeliver the interrupted message. The job's restart delay is added.
  static constexpr std::chrono::seconds grace{30};
  [[nodiscard]] Instant first_seen(const KeyLocks::Attempt& attempt, Instant now);

 private:
  std::mutex mutex_;
  Recent<std::string, Instant> seen_{10'000};
};

/// Ends the lease owner name of an instance that keeps call records.
inline constexpr const char* keeps_call_records = "+c";

/// Decides within one transaction which jobs may work on their keys, and maintains their attempts.
class KeyGuard {
 public:
  /// Locks the keys of the jobs. A job fails as crashed once it has been interrupted `max_crashes` times, and is
  /// to blame for the last time.
  KeyGuard(KeyLocks& locks, Orphans& orphans, std::span<const JobPtr> jobs, std::string owner,
           std::uint32_t max_crashes);

  /// Called in order. If false, the job's state tells the scheduler what happens next.
  [[nodiscard]] bool admit(Job& job, Instant now);
  void begin_attempt(Job& job, TimePoint expires_at);
  /// A timeout has ended the job's attempt, and its thread has crashed since. Keys that others use are left alone.
  void restore_attempt(const Job& job, TimePoint expires_at);
  void end_attempt(const Job& job, bool admitted);
  /// Ends the attempt of a job that has an open call. Its rows stay with no starts, as a reservation that keeps
  /// instances without call records away from its keys. Other instances go by the call records.
  void reserve(const Job& job, TimePoint now);
  void write();

 private:
  [[nodiscard]] bool admit_to(const std::string& key, Job& job, Instant now);

  KeyLocks& locks_;
  Orphans& orphans_;
  const std::string owner_;
  const std::uint32_t max_crashes_;
  KeyLocks::State found_;
  std::set<std::string> refused_;
  std::vector<KeyLocks::Attempt> begun_;
  std::vector<KeyLocks::Attempt> ended_;
};

}  // namespace quadrille::runtime
