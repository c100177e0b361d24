// A compensation of the current base class follows the outcome of its step.
#include "card.hpp"

#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"

#include <gmock/gmock.h>

namespace card {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

void order_a_lamp(Choreography& system, FakeProvider& fake) {
  fake.limit(FakeProvider::strict());
  auto payment = std::make_unique<CardPayment>();
  payment->provider.charge = std::bind_front(&FakeProvider::create_charge, &fake);
  payment->provider.refund = std::bind_front(&FakeProvider::refund, &fake);
  system.add<Order>().add(std::move(payment)).add<Shipping>();
  system.when(message<PlaceOrder>("order_id: '1' item: 'lamp' cents: 300"));
}

void expect_one_charge_and_its_refund(std::size_t faults) {
  const auto found = explore_calls(order_a_lamp, faults);
  EXPECT_GT(found.runs, 5U);
  EXPECT_THAT(found.violations, ::testing::IsEmpty());
  EXPECT_TRUE(explore_saga(order_a_lamp, {.depth = faults}).is_complete);
}

TEST(Card, IsChargedOnceAndRefundedUnderEveryFault) { expect_one_charge_and_its_refund(1); }

TEST(Card, IsChargedOnceAndRefundedUnderEveryPairOfFaults) { expect_one_charge_and_its_refund(2); }

/// Its charge is parked after the provider has answered, until `is_broken` is cleared.
struct BrokenCharge : steps::Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    auto charged = quadrille::from<PaymentCharged, "charge_id">(order);
    charged.set_charge_id(step.call("charge", [&](const auto& key) { return fake.create_charge(key, "1", 300); },
                                    {.keeps_keys = std::chrono::hours(6)}));
    if (is_broken) throw quadrille::Error(quadrille::Disposition::park, "the table is missing");
    return charged;
  }
  PaymentRefunded send_back(const PaymentCharged& charged, Step& step) {
    step.call("refund", [&](const auto& key) { fake.refund(key, charged.charge_id()); },
              {.keeps_keys = std::chrono::hours(6)});
    return quadrille::from<PaymentRefunded>(charged);
  }

  FakeProvider fake;
  bool is_broken = true;
};

struct FromEvent : BrokenCharge {
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override { return send_back(charged, step); }
};
struct FromEventAndTrigger : BrokenCharge {
  PaymentRefunded refund(const PaymentCharged& charged, Step& step, const ShipmentRefused&) override {
    return send_back(charged, step);
  }
};
struct FromState : BrokenCharge {
  PaymentRefunded refund(const ShipmentRefused&, Step& step, const State& state) override {
    return send_back(state.last<PaymentCharged>(), step);
  }
};
struct FromProvider : BrokenCharge {
  PaymentRefunded refund(const ShipmentRefused&, Step& step) override {
    return send_back(message<PaymentCharged>("cents: 300 charge_id: '" + fake.ledger().at(0).id + "'"), step);
  }
};

template <class Service>
class Refund : public ::testing::Test {};
using Refunds = ::testing::Types<FromEvent, FromEventAndTrigger, FromState, FromProvider>;
TYPED_TEST_SUITE(Refund, Refunds, ::testing::internal::DefaultNameGenerator);

TYPED_TEST(Refund, WaitsForTheOutcomeOfAChargeThatHasCalled) {
  auto owned = std::make_unique<TypeParam>();
  auto& payment = *owned;
  Choreography system;
  system.add<Order>().add(std::move(owned)).template add<Shipping>();
  const auto saga = system.when(message<PlaceOrder>("order_id: '1' cents: 300"));
  system.advance(2h).expect_state(saga, SagaState::stuck);
  EXPECT_EQ(system.count<ShipmentRefused>(), 1);
  EXPECT_EQ(system.count<PaymentRefunded>(), 0);
  EXPECT_EQ(payment.fake.balance(), 300);

  payment.is_broken = false;
  system.retry("payment").advance(5min).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.count<PaymentRefunded>(), 1);
  EXPECT_EQ(payment.fake.balance(), 0);
  EXPECT_EQ(payment.fake.requests(), 2U);
}

TEST(Card, ADeclinedChargeIsNeitherAwaitedNorRefunded) {
  auto payment = std::make_unique<CardPayment>();
  payment->provider = {[](auto&&...) { return ""; }, [](auto&&...) { ADD_FAILURE() << "refunded"; }};
  Choreography system;
  system.add<Order>().add(std::move(payment)).add<Shipping>().delay<PaymentDeclined>(16min);
  const auto saga = system.when(message<PlaceOrder>("order_id: '1' cents: 300"));
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.count<PaymentRefunded>(), 1);
}

}  // namespace
}  // namespace card
