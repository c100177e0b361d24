#include "runtime/service/store_clock.hpp"

#include "memory/memory_store.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

namespace quadrille::runtime {
namespace {

using namespace std::chrono_literals;

/// Of another machine.
class OtherClock final : public Clock {
 public:
  [[nodiscard]] TimePoint now() const override { return system_clock().now() + ahead_.load(); }
  void set_ahead(std::chrono::milliseconds ahead) { ahead_ = ahead; }

 private:
  std::atomic<std::chrono::milliseconds> ahead_{72h};
};

TEST(StoreClockTest, GoesByTheClockOfTheStore) {
  OtherClock theirs;
  memory::MemoryStore store(theirs);
  const StoreClock clock(store, 1ms);
  const auto ahead = [&] { return clock.now() - theirs.now(); };
  EXPECT_LT(std::chrono::abs(ahead()), 500ms);
  theirs.set_ahead(72h + 900ms);
  const auto end = std::chrono::steady_clock::now() + 20s;
  while (std::chrono::abs(ahead()) > 500ms && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(1ms);
  EXPECT_LT(std::chrono::abs(ahead()), 500ms) << "it follows";
}

}  // namespace
}  // namespace quadrille::runtime
