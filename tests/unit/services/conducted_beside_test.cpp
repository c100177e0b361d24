// The conducted shop where money and stock are asked for at once: a group of steps beside each other, joined by all.
#include "orchestrated/checkout.hpp"
#include "orchestrated/parcels.hpp"
#include "orchestrated/shelf.hpp"
#include "orchestrated/till.hpp"
#include "quadrille/testing/choreography.hpp"

#include <gtest/gtest.h>

#include <stdexcept>

namespace orchestrated {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::Choreography;
using quadrille::testing::SagaState;

class Beside : public ::testing::Test {
 protected:
  Beside() {
    shop.add<checkout::CheckoutService>()
        .add<till::TillService>()
        .add<shelf::ShelfService>()
        .add<parcels::ParcelsService>();
    shop.resource("till", "account/alice", 1000).resource("shelf", "item/clock", 5);
  }
  std::string order(std::uint64_t cents = 500, std::uint32_t quantity = 1, const std::string& customer = "alice") {
    checkout::v1::StartCheckout command;
    command.set_order_id("order-1");
    command.set_customer_id(customer);
    command.set_item("clock");
    command.set_quantity(quantity);
    command.set_amount_cents(cents);
    return shop.when(command);
  }
  void expect_nothing_taken() {
    EXPECT_EQ(shop.free("till", "account/alice"), 1000);
    EXPECT_EQ(shop.free("shelf", "item/clock"), 5);
  }

  Choreography shop;
};

TEST_F(Beside, BothAreCommandedAtOnceAndJoined) {
  shop.away("shelf");
  const auto saga = order();
  shop.expect_said(saga, {"checkout.CheckoutStarted", "checkout.AuthorizePayment", "checkout.ReserveStock",
                          "till.PaymentAuthorized", "checkout.CheckoutMoved"});
  shop.back("shelf").advance(1s);
  shop.expect_state(saga, SagaState::completed);
  EXPECT_EQ(shop.free("till", "account/alice"), 500);
  EXPECT_EQ(shop.free("shelf", "item/clock"), 4);
}

TEST_F(Beside, ANoOfOneUndoesTheOther) {
  shop.expect_state(order(500, 9), SagaState::cancelled);
  expect_nothing_taken();
}

TEST_F(Beside, ANoWaitsForTheOtherAndThenUndoesIt) {
  shop.away("till");
  const auto saga = order(500, 9);
  shop.expect_state(saga, SagaState::compensating);
  shop.back("till").advance(1s);
  shop.expect_state(saga, SagaState::cancelled);
  expect_nothing_taken();
}

TEST_F(Beside, OneThatIsNotAnsweredIsUndoneWithTheOther) {
  shop.away("shelf");
  const auto saga = order();
  shop.advance(16min).back("shelf").advance(1min);
  shop.expect_state(saga, SagaState::cancelled);
  expect_nothing_taken();
}

TEST_F(Beside, WhatAReplyWouldMakeTooLargeToRememberWaitsForAPerson) {
  const auto saga = order(5000, 1, "a customer with quite a long name");  // no money: the reason is kept
  shop.expect_state(saga, SagaState::stuck);
  const auto stuck = shop.stuck("checkout");
  ASSERT_EQ(stuck.size(), 1U);
  EXPECT_NE(stuck[0].find("bytes after step Authorize, and 60 is the limit"), std::string::npos) << stuck[0];
  EXPECT_NE(stuck[0].find("hold only ids and amounts"), std::string::npos) << stuck[0];
}

}  // namespace
}  // namespace orchestrated
