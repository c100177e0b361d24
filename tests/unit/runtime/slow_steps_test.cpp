// Steps that take their time: what a transaction has no time for is left to the next.
#include "payment_bench.hpp"

#include <stdexcept>

namespace quadrille {
namespace {

class SlowSteps : public PaymentBench {};

TEST_F(SlowSteps, LeaveTheirBatchesAndNothingIsLostOnTheWay) {
  constexpr int orders = 40;
  std::atomic<int> failures{0};
  payment_.before = [&](const std::string& key) {
    clock_.passed += 100;
    if (key == "7" && failures++ < 2) throw std::runtime_error("the provider does not answer");
  };
  start();
  for (int i = 0; i < orders; ++i) publish(placed(std::to_string(i)));
  for (int i = 0; i < orders; ++i)
    ASSERT_TRUE(eventually([&] { return recorded(std::to_string(i)) == Names{"PaymentAuthorized"}; })) << i;
}

TEST_F(SlowSteps, LeaveTheirPlaceAtTheEdge) {
  runtime::Places places(1);
  {
    const auto taken = places.take(std::chrono::milliseconds(0));
    EXPECT_TRUE(taken);
    EXPECT_FALSE(places.take(std::chrono::milliseconds(0)));
  }
  EXPECT_TRUE(places.take(std::chrono::milliseconds(0)));
}

}  // namespace
}  // namespace quadrille
