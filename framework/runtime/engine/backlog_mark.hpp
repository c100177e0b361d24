#pragma once

#include "core/clock.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>

namespace quadrille::runtime {

/// How far a participant has caught up with the broker. Work that relies on the absence of a message waits for it.
struct BacklogMark {
  /// The messages that the broker held at this time have been handled, so timers that were due by then may run.
  std::atomic<TimePoint> handled_until{TimePoint::max()};
  /// When this instance started or was last without the broker, until it has caught up.
  std::atomic<TimePoint> returned_at{TimePoint::min()};

  void note_absence(TimePoint now) {
    handled_until = std::min(handled_until.load(), now);
    returned_at = now;
  }
  /// How long a step waits before its first outside call, if its trigger was recorded at that time. Mostly zero.
  [[nodiscard]] std::chrono::milliseconds call_wait(TimePoint recorded_at, TimePoint now) const {
    using namespace std::chrono;
    constexpr seconds still_fresh{2};
    const auto returned = returned_at.load();
    if (returned == TimePoint::min() || recorded_at + still_fresh > returned) return {};
    return std::clamp<milliseconds>(floor<milliseconds>(now - returned) / 4, milliseconds(500), seconds(10));
  }
};

}  // namespace quadrille::runtime
