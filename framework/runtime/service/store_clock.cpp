#include "runtime/service/store_clock.hpp"

#include "quadrille/error.hpp"

namespace quadrille::runtime {
namespace {

struct Told {
  TimePoint time;
  std::chrono::steady_clock::time_point heard_at;
};

/// An answer that has been long on its way looks like a jump, which is not believed before others say the same.
Told ask(Store& store) {
  const auto asked_at = std::chrono::steady_clock::now();
  const auto time = store.now();
  return {time, asked_at + (std::chrono::steady_clock::now() - asked_at) / 2};
}

PatientClock first_heard(Store& store) {
  const auto told = ask(store);
  return {told.time, told.heard_at};
}

}  // namespace

StoreClock::StoreClock(Store& store, std::chrono::milliseconds between) : heard_(first_heard(store)) {
  task_.start(
      [this, &store, between] {
        try {
          const auto told = ask(store);
          heard_.hear(told.time, told.heard_at);
        } catch (const Error&) {  // whoever needs the store says that it is away; time goes on
        }
        return between;
      },
      between);
}

}  // namespace quadrille::runtime
