// A participant that hears what the framework says of the others.
#include "order/order_service.hpp"
#include "pager/v1/pager.steps.hpp"
#include "payment/payment_service.hpp"
#include "quadrille/testing/choreography.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace pager {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::Not;

struct Calls {
  void apply(const v1::Paged&) {}
};

class PagerService final : public v1::steps::PagerWith<Calls> {
 public:
  v1::Paged page(const quadrille::v1::StepStuck& stuck, quadrille::Step&, const Calls&) override {
    v1::Paged paged;
    paged.set_about(stuck.participant() + "." + stuck.step());
    return paged;
  }
};

class Pager : public ::testing::Test {
 protected:
  Pager() {
    shop.add<::shop::order::OrderService>().add<::shop::payment::PaymentService>().add<PagerService>();
    shop.fail("payment", "Authorize", 1'000);
  }
  std::string place() {
    ::shop::order::v1::PlaceOrder command;
    command.set_order_id("o-1");
    command.set_customer_id("ada");
    command.set_item("clock");
    command.set_quantity(1);
    command.set_amount_cents(100);
    return shop.when(command);
  }

  quadrille::testing::Choreography shop;
};

TEST_F(Pager, HearsThatAStepIsStuck) {
  const auto saga = place();
  shop.advance(24h);
  EXPECT_THAT(shop.said(saga), Contains("pager.Paged"));
  EXPECT_TRUE(shop.stuck("pager").empty());
}

TEST_F(Pager, IsNotToldOfItsOwnFailureToHearIt) {
  shop.fail("pager", "Page", 1'000);
  const auto saga = place();
  shop.advance(24h);
  EXPECT_EQ(shop.stuck("pager").size(), 1U) << "it waits for a person, as any message does";
  EXPECT_THAT(shop.said(saga), Contains("payment.StepStuck"));
  EXPECT_THAT(shop.said(saga), Not(Contains("pager.StepStuck")));
}

}  // namespace
}  // namespace pager
