// A call to the outside that nobody has answered: neither done nor failed, settled by its key, and undone if it comes
// through when nobody wants it any more. Time is virtual, the card network answers over HTTP.
#include "card_network.hpp"
#include "card_payment.hpp"
#include "inventory/inventory_service.hpp"
#include "order/order_service.hpp"
#include "quadrille/testing/choreography.hpp"
#include "shipping/shipping_service.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace shop::outside {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::Choreography;
using quadrille::testing::SagaState;
using ::testing::Contains;

class OutsideCall : public ::testing::Test {
 protected:
  void SetUp() override {
    shop.add<order::OrderService>().add(std::make_unique<CardPayment>(cards.port()));
    shop.add<inventory::InventoryService>().add<shipping::ShippingService>();
    shop.resource("inventory", "item/clock", 5);
  }
  std::string place() {
    order::v1::PlaceOrder command;
    command.set_order_id("o-1");
    command.set_customer_id("alice");
    command.set_item("clock");
    command.set_quantity(1);
    command.set_amount_cents(300);
    return shop.when(command);
  }

  CardNetwork cards;
  Choreography shop;
};

TEST_F(OutsideCall, WithoutAnAnswerIsUnknownAndSettledByTheSameKey) {
  cards.answer_late(true);
  const auto saga = place();
  EXPECT_EQ(cards.charged(), 300) << "it has happened, and nobody knows";
  shop.expect_state(saga, SagaState::running);
  shop.expect_said(saga, {"order.OrderPlaced"});  // no failure, and nothing to undo
  cards.answer_late(false);
  shop.advance(1min);
  shop.expect_state(saga, SagaState::completed);
  EXPECT_EQ(cards.charges(), 1) << "however often it was asked for";
  EXPECT_EQ(cards.charged(), 300);
}

TEST_F(OutsideCall, ThatWasNeverAnsweredIsTakenBackWithTheSaga) {
  cards.answer_late(true);
  const auto saga = place();
  shop.away("payment").advance(16min);  // the order gives up meanwhile
  cards.answer_late(false);
  shop.back("payment").advance(1h);
  shop.expect_state(saga, SagaState::cancelled);
  EXPECT_THAT(shop.said(saga), Contains("payment.PaymentVoided"));
  EXPECT_EQ(cards.charges(), 1);
  EXPECT_EQ(cards.charged(), 0);
}

TEST_F(OutsideCall, ThatComesThroughAfterTheSagaHasGivenUpIsUndoneToo) {
  cards.hold_up(true);
  const auto saga = place();
  // The compensation is due first, and has to wait for the charge.
  shop.away("payment").advance(16min).fail("payment", "Authorize", 1).back("payment");
  EXPECT_THAT(shop.said(saga), Contains("inventory.StockRefused"));
  EXPECT_THAT(shop.said(saga), ::testing::Not(Contains("payment.PaymentVoided")));
  EXPECT_EQ(cards.charged(), 0);
  cards.hold_up(false);  // a late success
  EXPECT_EQ(cards.charged(), 300);
  shop.advance(1h);
  shop.expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(cards.charged(), 0) << "the step whose call was unknown asks once more, and is then compensated";
}

}  // namespace
}  // namespace shop::outside
