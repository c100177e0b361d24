#pragma once

#include "core/patient_clock.hpp"
#include "ports/store.hpp"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace quadrille::runtime {

/// The store's clock, which it is asked for now and then, on a thread of its own. All instances of a participant go by
/// it: what one puts off, another goes on with in time, whatever their machines' clocks say. Thread-safe; the store
/// outlives it.
class StoreClock final : public Clock {
 public:
  /// Throws what the store does.
  explicit StoreClock(Store& store, std::chrono::milliseconds between = std::chrono::seconds(10));

  [[nodiscard]] TimePoint now() const override { return heard_.now(); }

 private:
  void listen(const std::stop_token& stopping);

  Store& store_;
  const std::chrono::milliseconds between_;
  PatientClock heard_;
  std::mutex mutex_;
  std::condition_variable_any wake_;
  std::jthread thread_;
};

}  // namespace quadrille::runtime
