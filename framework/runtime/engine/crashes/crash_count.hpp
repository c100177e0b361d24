#pragma once

#include "ports/key_locks.hpp"
#include "runtime/steps/failure.hpp"

#include <optional>

namespace quadrille::runtime {

/// How often a process has ended while it ran the code of one job. The job's attempt stores it.
struct CrashCount {
  static constexpr std::uint32_t max_unknown = 8;

  std::uint32_t own = 0;      ///< the end named this job, or no other was running
  std::uint32_t unknown = 0;  ///< the end named none of several jobs

  /// Includes the end of the attempt's own process, if that has ended.
  [[nodiscard]] static CrashCount of(const KeyLocks::Attempt& attempt);
  [[nodiscard]] std::uint32_t total() const { return own + unknown; }
  /// Set once the job has to be parked. `code` names what has run.
  [[nodiscard]] std::optional<Failure> failure(std::uint32_t max_own, const std::string& code) const;
  /// Stores the count in the attempt of the next start, with a random delay for the start after that. The delay grows,
  /// so that jobs that were interrupted together stop overlapping.
  [[nodiscard]] KeyLocks::Attempt into(KeyLocks::Attempt attempt, TimePoint now) const;
};

}  // namespace quadrille::runtime
