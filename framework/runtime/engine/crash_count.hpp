#pragma once

#include <chrono>
#include <cstdint>

namespace quadrille::runtime {

/// Interprets KeyLocks::Attempt::starts. No other step starts at the beginning of a *last run*, so a crash in that time
/// parks its job. A run that outlasts it is *excused*, which adds one to its count.
struct CrashCount {
  static constexpr std::chrono::seconds time_alone{4};
  static constexpr std::uint32_t max_excuses = 10;  ///< for a step that takes longer to crash

  std::uint32_t limit = UINT32_MAX;

  [[nodiscard]] bool parks(std::uint32_t starts) const {
    return starts >= limit && ((starts - limit) % 2 == 0 || starts - limit > 2 * max_excuses);
  }
  [[nodiscard]] std::uint32_t crashes(std::uint32_t starts) const { return limit + (starts - limit) / 2; }
};

}  // namespace quadrille::runtime
