#include "steps.hpp"

#include "quadrille/testing.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace purchase {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

TEST(PaymentStep, RefundRestoresTheBalance) {
  Scenario<Payment> scenario;
  scenario.resource("balance/ada", 500);
  scenario.when(message<OrderPlaced>("order_id: '1' account: 'ada' cents: 300"))
      .then(message<PaymentCharged>("account: 'ada' cents: 300"));
  scenario.when(message<ShipmentRefused>("order_id: '1'")).then(message<PaymentRefunded>("cents: 300"));
  EXPECT_EQ(scenario.free("balance/ada"), 500);
}

TEST(PaymentStep, EarlyRefundPreventsTheCharge) {
  Scenario<Payment> scenario;
  scenario.resource("balance/ada", 500).given(message<PaymentRefunded>("order_id: '1'"));
  scenario.when(message<OrderPlaced>("order_id: '1' account: 'ada' cents: 300")).then();
}

struct PurchaseSaga : ::testing::Test {
  PurchaseSaga() {
    system.add<Order>().add<Payment>().add<Shipping>();
    system.resource("payment", "balance/ada", 500).resource("shipping", "stock/book", 1);
  }
  std::string buy(const std::string& item) {
    return system.when(message<PlaceOrder>("order_id: '1' account: 'ada' cents: 300 item: '" + item + "'"));
  }
  Choreography system;
};

TEST_F(PurchaseSaga, Completes) {
  system.expect_state(buy("book"), SagaState::completed);
  EXPECT_EQ(system.free("payment", "balance/ada"), 200);
}

TEST_F(PurchaseSaga, IsRefundedWhenOutOfStock) {
  system.expect_state(buy("lamp"), SagaState::cancelled);
  EXPECT_EQ(system.free("payment", "balance/ada"), 500);
}

TEST_F(PurchaseSaga, TimesOutWhilePaymentIsDown) {
  system.away("payment");
  const auto saga = buy("book");
  system.advance(16min).back("payment").advance(1min);
  system.expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.free("payment", "balance/ada"), 500);
}

TEST(Purchase, SurvivesEveryFault) {
  const auto story = [](Choreography& system) {
    system.add<Order>().add<Payment>().add<Shipping>();
    system.resource("payment", "balance/ada", 500).resource("shipping", "stock/book", 5);
    system.when(message<PlaceOrder>("order_id: '1' account: 'ada' cents: 349 item: 'book'"));
  };
  const auto pays_for_each_parcel = [](Choreography& system) {
    const auto parcels = system.count<ParcelShipped>();
    return system.free("payment", "balance/ada") == 500 - 349 * parcels &&
           system.free("shipping", "stock/book") == 5 - parcels;
  };
  explore_saga(story, {.invariant = pays_for_each_parcel});
}

}  // namespace
}  // namespace purchase
