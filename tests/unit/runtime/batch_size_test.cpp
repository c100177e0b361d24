#include "runtime/common/batch_size.hpp"

#include <gtest/gtest.h>

#include <stdexcept>

namespace quadrille::runtime {
namespace {

using std::chrono::milliseconds;

TEST(BatchSize, HalvesWhileTransactionsAreSlowAndGrowsBack) {
  BatchSize size(100);
  EXPECT_EQ(size.get(), 16U) << "nobody knows yet how slow the steps are";
  const milliseconds a_delivery(100);
  for (int i = 0; i < 10; ++i) size.note(size.get(), a_delivery * size.get());
  EXPECT_EQ(size.get(), 8U) << "they take 800 ms";
  size.note(6, std::chrono::minutes(1));
  size.note(1, std::chrono::minutes(1));
  EXPECT_EQ(size.get(), 1U);
  for (int i = 0; i < 10; ++i) size.note(1, milliseconds(1));
  EXPECT_EQ(size.get(), 100U);
}

TEST(BatchSize, HalvesAlsoWhereATryFailsAfterALongTime) {
  struct Slow final : Clock {
    [[nodiscard]] TimePoint now() const override { return {}; }
    [[nodiscard]] std::chrono::steady_clock::time_point steady() const override { return time += milliseconds(1001); }
    mutable std::chrono::steady_clock::time_point time{};
  } const clock;
  BatchSize size(8);
  EXPECT_THROW(size.watch(clock, 8, []() -> bool { throw std::runtime_error("the commit came too late"); }),
               std::runtime_error);
  EXPECT_EQ(size.get(), 4U);
}

}  // namespace
}  // namespace quadrille::runtime
