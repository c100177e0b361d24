#include "quadrille/testing/explore.hpp"

#include "card.hpp"
#include "quadrille/testing/message.hpp"
#include "steps.hpp"

#include <gmock/gmock.h>

namespace purchase::exploring {
namespace {

using namespace quadrille::testing;
using quadrille::from;
using ::testing::AllOf;
using ::testing::HasSubstr;

/// The story and the invariant of the test that a new project gets.
template <class Till, class Depot = Shipping>
std::string failure_of() try {
  explore_saga(
      [](Choreography& system) {
        system.add<Order>().add<Till>().template add<Depot>();
        system.resource("payment", "balance/ada", 500).resource("shipping", "stock/book", 5);
        system.when(message<PlaceOrder>("order_id: '1' account: 'ada' cents: 349 item: 'book'"));
      },
      {.invariant = [](Choreography& system) {
        const auto parcels = system.count<ParcelShipped>();
        return system.free("payment", "balance/ada") == 500 - 349 * parcels &&
               system.free("shipping", "stock/book") == 5 - parcels;
      }});
  return {};
} catch (const std::runtime_error& error) {
  return error.what();
}

TEST(Explorer, FindsAWrongRefundWithOneFault) {
  struct Till : Payment {
    PaymentRefunded refund(const PaymentCharged& charged, Step& step, const ShipmentRefused&) override {
      step.give("balance/" + charged.account(), charged.cents() / 100 * 100);
      return {};
    }
  };
  const auto text = failure_of<Till>();
  EXPECT_THAT(text, AllOf(HasSubstr("has changed balance/ada of payment by -49"), HasSubstr("FAULT")));
  EXPECT_EQ(text.find("FAULT"), text.rfind("FAULT")) << text;
}

TEST(Explorer, FindsAChargeThatForgetsItsAccount) {
  struct Till : Payment {
    ChargeResult charge(const OrderPlaced& order, Step& step) override {
      if (!step.take("balance/" + order.account(), order.cents())) return PaymentDeclined{};
      return message<PaymentCharged>("item: 'book' cents: 349");
    }
  };
  EXPECT_THAT(failure_of<Till>(), HasSubstr("has changed balance/ of payment by 349"));
}

TEST(Explorer, FindsAnIgnoredShortage) {
  struct Depot : Shipping {
    ShipResult ship(const PaymentCharged&, Step& step) override {
      static_cast<void>(step.take("stock/book", 1));
      return ParcelShipped{};
    }
  };
  EXPECT_THAT((failure_of<Payment, Depot>()), AllOf(HasSubstr("invariant"), HasSubstr("too little of stock/book")));
}

TEST(Explorer, FindsAnExceptionInPlaceOfARefusal) {
  struct Till : Payment {
    ChargeResult charge(const OrderPlaced& order, Step& step) override {
      if (step.take("balance/ada", order.cents())) return from<PaymentCharged>(order);
      throw quadrille::Error(quadrille::Disposition::park, "no money");
    }
  };
  EXPECT_THAT(failure_of<Till>(), HasSubstr("payment.Charge is stuck: no money"));
}

template <class Till>
Explored explore_card() {
  return explore_saga(
      [](Choreography& system, FakeProvider& fake) {
        auto payment = std::make_unique<Till>();
        payment->provider = {std::bind_front(&FakeProvider::create_charge, &fake),
                             std::bind_front(&FakeProvider::refund, &fake)};
        system.add<card::Order>()
            .add(std::move(payment))
            .template add<card::Shipping>()
            .resource("shipping", "stock/book", 1);
        system.when(message<card::PlaceOrder>("order_id: '1' item: 'book' cents: 300"));
      },
      {.depth = 2});
}

TEST(Explorer, ComparesTheProviderWithTheSagas) {
  struct Till : card::CardPayment {
    card::PaymentRefunded refund(const card::PaymentCharged&, Step&, const card::ShipmentRefused&) override {
      return {};
    }
  };
  EXPECT_TRUE(explore_card<card::CardPayment>().is_complete);
  EXPECT_THAT(explore_card<Till>, ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("was not reversed")));
}

/// Only a step that runs without an attempt has to start again before its first call.
TEST(Explorer, AlsoRunsStepsAsIfTheyHadProvedQuick) {
  static int restarts = 0;
  struct Till : Payment {
    ChargeResult charge(const OrderPlaced& order, Step& step) override {
      if (++starts == 2 && !has_called) ++restarts;
      step.call("look up", [this](const std::string&) { has_called = true; }, {.keeps_keys = std::chrono::hours(6)});
      return Payment::charge(order, step);
    }
    int starts = 0;
    bool has_called = false;
  };
  EXPECT_EQ(failure_of<Till>(), "");
  EXPECT_GT(restarts, 0);
}

TEST(Explorer, FailsAStoryThatRecordsNothing) {
  const auto adds_only = [](Choreography& system) { system.add<Order>().add<Payment>().add<Shipping>(); };
  EXPECT_THAT([&] { explore_saga(adds_only); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("the story records no event")));
}

TEST(Explorer, NamesTheCauseOfAFailedCommand) {
  const auto story = [](Choreography& system) {
    system.add<Order>().fail("order", "Place", 1, "column cnts does not exist");
    system.when(message<PlaceOrder>("order_id: '1'"));
  };
  EXPECT_THAT([&] { explore_saga(story); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("The cause: column cnts does not exist")));
}

}  // namespace
}  // namespace purchase::exploring
