#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <thread>

namespace quadrille {

/// Limits bulk work to a number of items per second. Time without work earns at most one second of credit.
class Throttle {
 public:
  /// A rate of 0 sets no limit.
  explicit Throttle(std::uint64_t rate = 0) : rate_(rate) {}

  [[nodiscard]] std::uint64_t rate() const { return rate_; }
  /// Records work that was done.
  void spend(std::uint64_t items) {
    if (rate_ == 0) return;
    const std::chrono::duration<double> cost(static_cast<double>(items) / static_cast<double>(rate_));
    free_at_ = std::max(free_at_, Steady::now() - std::chrono::seconds(1)) + std::chrono::ceil<Steady::duration>(cost);
  }
  /// Whether more work may start now.
  [[nodiscard]] bool is_free() const { return Steady::now() >= free_at_; }
  /// Records work, and sleeps until more may start.
  void pace(std::uint64_t items) {
    if (rate_ == 0) return;
    spend(items);
    std::this_thread::sleep_until(free_at_);
  }

 private:
  using Steady = std::chrono::steady_clock;

  std::uint64_t rate_;
  Steady::time_point free_at_ = Steady::now();
};

}  // namespace quadrille
