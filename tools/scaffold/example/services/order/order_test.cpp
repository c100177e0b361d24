#include "order/order_service.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace webshop::order {
namespace {

using quadrille::testing::message;
using quadrille::testing::Scenario;

auto placed() { return message<v1::OrderPlaced>("order_id: '1' account: 'ada' item: 'book' cents: 300"); }

TEST(Order, IsPlacedOnce) {
  const auto command = message<v1::PlaceOrder>("order_id: '1' account: 'ada' item: 'book' cents: 300");
  Scenario<OrderService>().when(command).then(placed()).when(command).then();
}

TEST(Order, EndsOnce) {
  Scenario<OrderService> scenario;
  scenario.given(placed()).when(message<shipping::v1::ParcelShipped>("order_id: '1'")).then(v1::OrderCompleted());
  scenario.when(message<payment::v1::PaymentDeclined>("order_id: '1'")).then();
}

}  // namespace
}  // namespace webshop::order
