#include "runtime/service/store_clock.hpp"

#include "memory/memory_store.hpp"
#include "support/eventually.hpp"

#include <gtest/gtest.h>

#include <atomic>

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
  const auto agrees = [&] { return std::chrono::abs(clock.now() - theirs.now()) < 500ms; };
  EXPECT_GT(clock.now(), system_clock().now() + 71h);
  EXPECT_TRUE(eventually(agrees));
  theirs.set_ahead(72h + 900ms);
  EXPECT_TRUE(eventually(agrees)) << "it follows";
}

}  // namespace
}  // namespace quadrille::runtime
