#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace quadrille::runtime {

/// Interprets KeyLocks::Attempt::starts. Only a crash of a job that runs alone parks it. Other steps wait for such a
/// last run for a limited time. Then it is *excused*, which adds one to its count, and its next one gets more time.
struct CrashCount {
  std::uint32_t limit = UINT32_MAX;

  [[nodiscard]] bool parks(std::uint32_t starts) const { return starts >= limit && (starts - limit) % 2 == 0; }
  [[nodiscard]] std::uint32_t crashes(std::uint32_t starts) const { return limit + (starts - limit) / 2; }
  /// For a count that parks.
  [[nodiscard]] std::chrono::seconds time_alone(std::uint32_t starts) const {
    return std::chrono::seconds(4) * (1U << std::min(starts - limit, 20U));
  }
};

}  // namespace quadrille::runtime
