#include "payment/payment_service.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace webshop::payment {
namespace {

using quadrille::testing::message;
using quadrille::testing::Scenario;

auto ordered() { return message<order::v1::OrderPlaced>("order_id: '1' account: 'ada' cents: 300"); }
auto refused() { return message<shipping::v1::ShipmentRefused>("order_id: '1'"); }

TEST(Payment, RefundRestoresTheBalance) {
  Scenario<PaymentService> scenario;
  scenario.resource("balance/ada", 500).when(ordered()).then(message<v1::PaymentCharged>("account: 'ada' cents: 300"));
  scenario.when(refused()).then(message<v1::PaymentRefunded>("cents: 300"));
  EXPECT_EQ(scenario.free("balance/ada"), 500);
}

TEST(Payment, IsDeclinedWhenTheBalanceIsTooLow) {
  Scenario<PaymentService>().resource("balance/ada", 299).when(ordered()).then(v1::PaymentDeclined());
}

TEST(Payment, EarlyRefundPreventsTheCharge) {
  Scenario<PaymentService>().resource("balance/ada", 500).when(refused()).when(ordered()).then();
}

}  // namespace
}  // namespace webshop::payment
