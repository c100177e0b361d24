#pragma once

#include "core/clock.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

namespace quadrille::testing {

/// Time that goes on only when it is told to. Used by one thread.
class VirtualClock final : public Clock {
 public:
  static constexpr TimePoint usual_beginning{std::chrono::hours(24 * 365 * 50)};
  explicit VirtualClock(TimePoint beginning = usual_beginning) : beginning_(beginning) {}

  [[nodiscard]] TimePoint now() const override { return beginning_ + passed_; }
  [[nodiscard]] std::chrono::steady_clock::time_point steady() const override {
    return std::chrono::steady_clock::time_point(passed_);
  }
  void sleep(std::chrono::milliseconds length) const override { sleeper_(length); }

  /// Does nothing for a time that is over.
  void set(TimePoint time) { passed_ = std::max(passed_, time - beginning_); }
  [[nodiscard]] TimePoint time_of(std::chrono::steady_clock::time_point steady) const {
    return beginning_ + std::chrono::duration_cast<std::chrono::microseconds>(steady.time_since_epoch());
  }
  /// What happens while somebody sleeps.
  void on_sleep(std::function<void(std::chrono::milliseconds)> sleeper) { sleeper_ = std::move(sleeper); }

 private:
  const TimePoint beginning_;
  std::chrono::microseconds passed_{0};
  std::function<void(std::chrono::milliseconds)> sleeper_;
};

}  // namespace quadrille::testing
