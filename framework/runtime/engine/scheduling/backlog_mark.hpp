#pragma once

#include "core/clock.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>

namespace quadrille::runtime {

/// Whether a participant has caught up with the broker. Until then, a later message may have cancelled any saga.
struct BacklogMark {
  /// When this instance started or was last without the broker, until it has caught up.
  std::atomic<TimePoint> returned_at{TimePoint::min()};
  /// All that the broker held at this time is handled or pending. It moves only while a timer waits for that.
  std::atomic<TimePoint> received_until{};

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
