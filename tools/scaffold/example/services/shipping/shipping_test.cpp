#include "quadrille/testing.hpp"
#include "quadrille/testing/message.hpp"
#include "shipping/shipping_service.hpp"

#include <gtest/gtest.h>

namespace webshop::shipping {
namespace {

using quadrille::testing::message;
using quadrille::testing::Scenario;

auto charged() { return message<payment::v1::PaymentCharged>("order_id: '1' item: 'book'"); }
auto expired() { return message<order::v1::OrderExpired>("order_id: '1'"); }

TEST(Shipping, IgnoresATimeoutAfterShipping) {
  Scenario<ShippingService> scenario;
  scenario.resource("stock/book", 1).when(charged()).then(message<v1::ParcelShipped>("carrier: 'post'"));
  scenario.when(expired()).then();
}

TEST(Shipping, ShipsNothingAfterATimeout) {
  Scenario<ShippingService> scenario;
  scenario.resource("stock/book", 1).when(expired()).then(message<v1::ShipmentRefused>("reason: 'timed out'"));
  scenario.when(charged()).then();
}

}  // namespace
}  // namespace webshop::shipping
