#pragma once

#include "core/patient_clock.hpp"
#include "core/recurring.hpp"
#include "ports/store.hpp"

#include <chrono>

namespace quadrille::runtime {

/// The store's clock, which it is asked for now and then. All instances of a participant go by
/// it: what one puts off, another goes on with in time, whatever their machines' clocks say. Thread-safe; the store
/// outlives it.
class StoreClock final : public Clock {
 public:
  /// Throws what the store does.
  explicit StoreClock(Store& store, std::chrono::milliseconds between = std::chrono::seconds(10));

  [[nodiscard]] TimePoint now() const override { return heard_.now(); }

 private:
  PatientClock heard_;
  Recurring task_;
};

}  // namespace quadrille::runtime
