#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace quadrille::runtime {

/// A small batch costs nearly as much as a full one. While batches take much longer than they can, the processor or the
/// server is overloaded, and a pause lets the next batch grow. Otherwise there is no pause. Not thread-safe.
class BatchPace {
 public:
  using Duration = std::chrono::nanoseconds;

  /// Returns the pause after a batch of this size.
  [[nodiscard]] Duration after(Duration time, std::size_t size) {
    if (size >= worthwhile_size) return {};
    shortest_ = std::min(time, shortest_ + shortest_ / 1024);  // it follows a server that has moved further away
    usual_ += (std::min<Duration>(time, longest_pause) - usual_) / 8;
    return std::clamp<Duration>(3 * (usual_ - 3 * shortest_), {}, longest_pause);
  }

 private:
  static constexpr std::size_t worthwhile_size = 24;
  static constexpr Duration longest_pause = std::chrono::milliseconds(40);

  Duration shortest_ = std::chrono::seconds(1);
  Duration usual_{};
};

}  // namespace quadrille::runtime
