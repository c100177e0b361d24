// Steps that take their time: what a transaction has no time for is left to the next.
#include "support/payment_bench.hpp"

#include <stdexcept>

namespace quadrille {
namespace {

class SlowSteps : public PaymentBench {
 protected:
  /// Starts the service, and a step for order "a" that returns after let_step_return().
  void start_slow_step() {
    payment_.before = [this](const std::string&) { may_return_.wait(false); };
    start();
    publish(placed("a"));
    ASSERT_TRUE(eventually([&] { return payment_.calls == 1; }));
  }
  void let_step_return() {
    may_return_ = true;
    may_return_.notify_all();
  }
  void TearDown() override {
    let_step_return();
    PaymentBench::TearDown();
  }

 private:
  std::atomic<bool> may_return_{false};
};

TEST_F(SlowSteps, LeaveTheirBatchesAndNothingIsLostOnTheWay) {
  constexpr int orders = 40;
  std::atomic<int> failures{0};
  payment_.before = [&](const std::string& key) {
    machine_clock_.passed += 100;
    if (key == "7" && failures++ < 2) throw std::runtime_error("the provider does not answer");
  };
  start();
  for (int i = 0; i < orders; ++i) publish(placed(std::to_string(i)));
  for (int i = 0; i < orders; ++i)
    ASSERT_TRUE(eventually([&] { return recorded(std::to_string(i)) == Names{"PaymentAuthorized"}; })) << i;
}

TEST_F(SlowSteps, DelayNoEventWithoutAStepWhenOnlyOneMayRun) {
  settings_.step_limits[runtime::all_steps].concurrency = 1;
  start_slow_step();
  publish(confirmed("b", 1));
  EXPECT_TRUE(eventually([&] { return applied({"order", "b"}) == 1; }));
}

TEST_F(SlowSteps, KeepTheirResultWhenTheirMessageComesAgainInABacklog) {
  constexpr std::uint64_t last = 200;  // more than half of the consumer's window
  start_slow_step();
  broker_.redeliver_in_reverse();
  for (std::uint64_t version = 2; version <= last; ++version) publish(confirmed("a", version));
  ASSERT_TRUE(eventually([&] { return waits({"order", "a"}); }));
  let_step_return();
  ASSERT_TRUE(eventually([&] { return applied({"order", "a"}) == last; }));
  EXPECT_EQ(recorded("a"), Names{"PaymentAuthorized"});
  EXPECT_EQ(payment_.calls, 1);
}

TEST_F(SlowSteps, LeaveTheirPlaceAtTheEdge) {
  runtime::Places places(1);
  {
    const auto taken = places.try_to_take();
    EXPECT_TRUE(taken);
    EXPECT_FALSE(places.try_to_take());
  }
  EXPECT_TRUE(places.try_to_take());
}

using HangingRetries = PaymentBench;

TEST_F(HangingRetries, ManyThatAreTriedAgainKeepNobodyElseWaiting) {
  constexpr int troubled = 60;
  constexpr int others = 3;
  settings_.max_attempts = 1'000'000;
  std::atomic<bool> hang{false};
  std::atomic<int> hanging{0};
  payment_.before = [&](const std::string& key) {
    if (!key.starts_with("troubled")) return;
    if (hang) ++hanging;
    while (hang) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    throw std::runtime_error("not today");
  };
  start();
  for (int i = 0; i < troubled; ++i) publish(placed("troubled " + std::to_string(i)));
  EXPECT_TRUE(eventually([&] { return payment_.calls > 2 * troubled; }));
  hang = true;
  EXPECT_TRUE(eventually([&] { return hanging > troubled / 2; }));
  for (int i = 0; i < others; ++i) {
    const auto key = std::to_string(i);
    publish(placed(key));
    EXPECT_TRUE(eventually([&] { return recorded(key) == Names{"PaymentAuthorized"}; }));
  }
  hang = false;
  stop();
}

}  // namespace
}  // namespace quadrille
