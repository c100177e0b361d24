#pragma once

#include "core/random.hpp"
#include "testing/virtual_clock.hpp"

#include <chrono>
#include <functional>

namespace quadrille {

/// Makes a test of the runtime's loops repeatable: one thread, a virtual clock, and seeded ids and jitter.
class VirtualTime {
 public:
  VirtualTime() {
    virtual_clock_.on_sleep([this](auto length) { virtual_clock_.set(virtual_clock_.now() + length); });
  }
  virtual ~VirtualTime() = default;

 protected:
  /// Runs each loop once.
  virtual void step() = 0;

  /// Runs the loops until the condition holds, for at most 20 seconds of virtual time.
  bool reaches(const std::function<bool()>& condition) {
    const auto end = virtual_clock_.now() + std::chrono::seconds(20);
    for (std::chrono::milliseconds tick(1); !condition(); ++tick) {
      if (virtual_clock_.now() >= end) return false;
      virtual_clock_.sleep(tick);
      step();
    }
    return true;
  }

  testing::VirtualClock virtual_clock_;

 private:
  SeededRandom random_{1};
};

}  // namespace quadrille
