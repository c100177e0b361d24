#pragma once

#include "core/clock.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace quadrille::runtime {

/// How many deliveries go into one transaction: many cost less each, but where steps are slow others wait for all of
/// them. So it halves while one takes longer than a second, and doubles again while it is quick. Used by one thread.
class BatchSize {
 public:
  explicit BatchSize(std::size_t most) : most_(most), size_(std::min(most, first)) {}

  [[nodiscard]] std::size_t get() const { return size_; }
  /// Runs `body`, a try with so many of them, and notes how long it took, also where it throws.
  template <class Body>
  auto watch(const Clock& clock, std::size_t deliveries, const Body& body) {
    struct Note {
      ~Note() { size.note(deliveries, clock.steady() - began); }
      BatchSize& size;
      const Clock& clock;
      std::size_t deliveries;
      std::chrono::steady_clock::time_point began;
    };
    const Note note{*this, clock, deliveries, clock.steady()};
    return body();
  }
  /// After a transaction with so many of them.
  void note(std::size_t deliveries, std::chrono::steady_clock::duration took) {
    if (took > std::chrono::seconds(1))
      size_ = std::max<std::size_t>(1, std::min(size_, deliveries) / 2);
    else if (took < std::chrono::milliseconds(250))
      size_ = std::min(most_, size_ * 2);
  }

 private:
  static constexpr std::size_t first = 16;  ///< nobody knows yet how slow the steps are
  const std::size_t most_;
  std::size_t size_;
};

}  // namespace quadrille::runtime
