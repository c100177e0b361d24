#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace quadrille::runtime {

/// Interprets KeyLocks::Attempt::starts. From `limit` on, each run is a *last run*, and its job is parked only by a
/// crash while it runs alone. Before it runs beside other steps it is *excused*, which adds one to its count.
struct CrashCount {
  std::uint32_t limit = UINT32_MAX;

  [[nodiscard]] bool parks(std::uint32_t starts) const { return starts >= limit && (starts - limit) % 2 == 0; }
  [[nodiscard]] std::uint32_t crashes(std::uint32_t starts) const { return limit + (starts - limit) / 2; }
  /// It doubles with each excused crash, so every step ends or crashes alone in the end.
  [[nodiscard]] std::chrono::seconds time_alone(std::uint32_t starts) const {
    return std::chrono::seconds(4U << std::min(crashes(starts) - limit, 20U));
  }
};

}  // namespace quadrille::runtime
