#include "order/order_service.hpp"
#include "payment/payment_service.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "shipping/shipping_service.hpp"

#include <gtest/gtest.h>

namespace webshop {

using quadrille::testing::SagaState;

struct Purchase : ::testing::Test {
  Purchase() {
    system.add<order::OrderService>().add<payment::PaymentService>().add<shipping::ShippingService>();
    system.resource("payment", "balance/ada", 500).resource("shipping", "stock/book", 1);
  }
  std::string buy(const std::string& item) {
    using quadrille::testing::message;
    return system.when(message<order::v1::PlaceOrder>("order_id: '1' account: 'ada' cents: 300 item: '" + item + "'"));
  }
  quadrille::testing::Choreography system;
};

TEST_F(Purchase, Completes) {
  system.expect_state(buy("book"), SagaState::completed);
  EXPECT_EQ(system.advance(std::chrono::hours(1)).free("payment", "balance/ada"), 200);
}

TEST_F(Purchase, IsRefundedWhenOutOfStock) {
  system.expect_state(buy("lamp"), SagaState::cancelled);
  EXPECT_EQ(system.free("payment", "balance/ada"), 500);
}

TEST(Saga, SurvivesEveryFault) {
  using namespace quadrille::testing;
  const auto story = [](Choreography& system) {
    system.add<order::OrderService>().add<payment::PaymentService>().add<shipping::ShippingService>();
    system.resource("payment", "balance/ada", 500).resource("shipping", "stock/book", 1);
    system.when(message<order::v1::PlaceOrder>("order_id: '1' account: 'ada' cents: 349 item: 'book'"));
  };
  explore_saga(story);
}

}  // namespace webshop
