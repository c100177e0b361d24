#pragma once

#include "runtime/engine/tuning.hpp"

namespace quadrille::runtime {

/// A small batch costs nearly as much as a full one. While batches take much longer than they can, the processor or the
/// database is overloaded, and a pause lets the next batch grow. Otherwise there is no pause. Not thread-safe.
class BatchPace {
 public:
  using Duration = std::chrono::nanoseconds;

  /// Returns the pause after a batch that has committed.
  [[nodiscard]] Duration after(Duration time, std::size_t jobs, const Tuning& tuning) {
    if (jobs >= tuning.worthwhile_batch) return {};
    shortest_ = std::min(time, shortest_ + shortest_ / 1024);  // it follows a database that has moved further away
    usual_ += (std::min<Duration>(time, tuning.longest_batch_pause) - usual_) / 8;
    return std::clamp<Duration>(3 * (usual_ - 3 * shortest_), {}, tuning.longest_batch_pause);
  }

 private:
  Duration shortest_ = std::chrono::seconds(1);
  Duration usual_{};
};

}  // namespace quadrille::runtime
