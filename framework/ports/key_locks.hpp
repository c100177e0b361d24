#pragma once

#include "core/clock.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

namespace quadrille {

/// Excludes concurrent work on one key across instances: by a lock within a transaction, and by a committed attempt
/// while a step runs outside one. A facet of Transaction.
class KeyLocks {
 public:
  virtual ~KeyLocks() = default;
  /// Which job is at fault if the process of an attempt has ended. The only job of a process that has ended is read as
  /// `own`. Stored: never renumber.
  enum class Blame { unknown, own, other, shared };
  struct Attempt {
    std::string key;
    std::string job;    ///< the message, timer or command
    std::string owner;  ///< the instance, named as in its leases
    std::uint32_t starts = 0;
    TimePoint expires_at{};  ///< written only
    bool running = false;    ///< read only: the attempt has not expired, and its owner is alive
    Blame blame = Blame::unknown;
    TimePoint restart_at{};       ///< the job's earliest next start, if its process ends and the blame is unknown
    std::uint32_t crashes = 0;    ///< earlier starts whose blame was `own`
    bool owner_is_alive = false;  ///< read only
  };
  struct State {
    std::set<std::string> busy;  ///< locked by another transaction
    std::map<std::string, Attempt> attempts;
  };
  /// Locks the keys that are free until the transaction ends, then reads the attempts of all keys. Never waits.
  [[nodiscard]] virtual State lock(std::span<const std::string> keys) = 0;
  /// Adds the attempts, replacing those of the same keys.
  virtual void begin(std::span<const Attempt> attempts) = 0;
  /// Removes the attempts that still have the same key and owner.
  virtual void end(std::span<const Attempt> attempts) = 0;
  /// The same for attempts of one owner. Throws Error, at the commit at the latest, unless all of them still run.
  virtual void end_or_fail(std::span<const Attempt> attempts);

  // Only a store that outlives a crash needs these.
  /// Records in all attempts of the owner that this job has crashed its process. Skips those that are being changed.
  virtual void blame(const std::string& /*owner*/, const std::string& /*job*/) {}
  /// Sets the blame of the owner's attempts from `unknown` to `shared`, so that the last one left is not taken for the
  /// only job of its process.
  virtual void share_blame(const std::string& /*owner*/) {}
};

}  // namespace quadrille
