#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace quadrille::runtime {

/// Interprets KeyLocks::Attempt::starts. From `limit` on, each run is a *last run*: no other step starts for a time
/// before and after it does, and a crash in that time parks its job. Otherwise it is *excused*, which adds one to its
/// count.
struct CrashCount {
  std::uint32_t limit = UINT32_MAX;

  [[nodiscard]] bool parks(std::uint32_t starts) const { return starts >= limit && (starts - limit) % 2 == 0; }
  [[nodiscard]] std::uint32_t crashes(std::uint32_t starts) const { return limit + (starts - limit) / 2; }
  /// Steps that hang all the time must not keep a crashing one from being parked.
  [[nodiscard]] bool is_excused_by_older_steps(std::uint32_t starts) const { return crashes(starts) < limit + 2; }
  /// Only a whole run alone tells a step that crashes late from a slow one, but it holds up the instance.
  [[nodiscard]] std::chrono::seconds time_alone(std::uint32_t starts) const {
    constexpr std::uint32_t max_excuses = 10;
    const auto excuses = crashes(starts) - limit;
    return excuses < max_excuses ? std::chrono::seconds(4U << std::min(excuses, 2U)) : std::chrono::years(1);
  }
};

}  // namespace quadrille::runtime
