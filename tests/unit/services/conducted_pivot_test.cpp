// An orchestrated step after the pivot that is refused again and again: the answer may be no for days, and then yes.
#include "orchestrated/checkout.hpp"
#include "orchestrated/parcels.hpp"
#include "orchestrated/shelf.hpp"
#include "orchestrated/till.hpp"
#include "quadrille/testing/choreography.hpp"

#include <gtest/gtest.h>

namespace orchestrated {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::Choreography;
using quadrille::testing::SagaState;

/// Looks anew each time it is asked.
class HopefulShelf final : public shelf::v1::steps::ShelfWith<shelf::Pick> {
 public:
  shelf::v1::ReserveOutcome reserve(const checkout::v1::ReserveStock& command, quadrille::Step& step,
                                    const shelf::Pick& pick) override {
    return decided_.reserve(command, step, pick.stage == shelf::Stage::refused ? shelf::Pick{} : pick);
  }
  shelf::v1::OverdueOutcome overdue(const quadrille::v1::Timer& timer, quadrille::Step& step,
                                    const shelf::Pick& pick) override {
    return decided_.overdue(timer, step, pick);
  }
  shelf::v1::StockReleased release(const checkout::v1::ReleaseStock& command, quadrille::Step& step,
                                   const shelf::Pick& pick) override {
    return decided_.release(command, step, pick);
  }
  shelf::v1::StockDispatched dispatch(const checkout::v1::DispatchStock& command, quadrille::Step& step,
                                      const shelf::Pick& pick) override {
    return decided_.dispatch(command, step, pick);
  }

 private:
  shelf::ShelfService decided_;
};

TEST(AStepAfterThePivot, IsAskedForAsLongAsTheAnswerIsNo) {
  Choreography shop;
  shop.add<checkout::CheckoutService>().add<till::TillService>().add<HopefulShelf>().add<parcels::ParcelsService>();
  shop.resource("till", "account/alice", 1000);
  checkout::v1::StartCheckout command;
  command.set_order_id("order-1");
  command.set_customer_id("alice");
  command.set_item("clock");
  command.set_quantity(1);
  command.set_amount_cents(500);
  const auto saga = shop.when(command);
  for (int day = 0; day < 5; ++day) {
    shop.advance(24h);
    shop.expect_state(saga, SagaState::stuck);
    shop.retry("checkout");
  }
  EXPECT_TRUE(shop.stuck("shelf").empty()) << "no answer is taken for a circle";
  shop.resource("shelf", "item/clock", 1).advance(2h);
  shop.expect_state(saga, SagaState::completed);
}

}  // namespace
}  // namespace orchestrated
