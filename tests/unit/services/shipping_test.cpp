#include "quadrille/testing.hpp"
#include "shipping/shipping_service.hpp"

#include <gtest/gtest.h>

namespace shop::shipping {
namespace {

TEST(ShippingService, BooksAParcelOnceUnderAKeyThatARepetitionHasToo) {
  payment::v1::PaymentCaptured captured;
  captured.set_order_id("o-1");
  v1::ShipmentBooked booked;
  // The whole saga id: its first digits are a timestamp that many sagas share.
  booked.set_tracking_code("Q-11111111-1111-4111-8111-111111111111");
  quadrille::testing::Scenario<ShippingService> scenario;
  scenario.when(captured).then(booked);
  scenario.when(captured).then();
}

}  // namespace
}  // namespace shop::shipping
