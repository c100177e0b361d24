// A compensation whose step has made a call, but has recorded no event.
#include "purchase.quadrille.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "steps.hpp"

#include <gmock/gmock.h>

namespace purchase::missing_event {
namespace {

using namespace quadrille::testing;

template <class Steps>
struct Unfinished : Steps::WithRules {
  using Step = quadrille::Step;
  typename Steps::ChargeResult charge(const OrderPlaced&, Step& step) override {
    step.call("charge", [](const std::string&) {});
    throw quadrille::NotYet("the card holder has to confirm");
  }
  static PaymentRefunded send_back(Step& step, std::uint32_t cents) {
    for (const auto& call : step.standing_calls("Charge"))
      step.call("refund " + call.key, [&](const std::string&) { EXPECT_EQ(cents, 300U); });
    return {};
  }
};

using UnfinishedCharge = Unfinished<PaymentSteps<>>;

template <class Service>
int refunds_of() {
  Choreography system;
  system.add<Order>().add<Service>().template add<Shipping>();
  system.when(message<PlaceOrder>("order_id: '1' cents: 300"));
  return static_cast<int>(system.advance(std::chrono::hours(1)).count<PaymentRefunded>());
}

TEST(MissingEvent, GivesNoValuesToACall) {
  struct FromEvent : UnfinishedCharge {
    PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
      return send_back(step, charged.cents());
    }
  };
  struct FromState : UnfinishedCharge {
    PaymentRefunded refund(const ShipmentRefused&, Step& step, const State& state) override {
      return send_back(step, state.last<PaymentCharged>().cents());
    }
  };
  struct FromNeither : UnfinishedCharge {
    PaymentRefunded refund(const ShipmentRefused&, Step& step) override { return send_back(step, 300); }
  };
  EXPECT_EQ(refunds_of<FromEvent>(), 0);
  EXPECT_EQ(refunds_of<FromState>(), 0);
  EXPECT_EQ(refunds_of<FromNeither>(), 1);
}

struct Paid {
  std::uint32_t cents = 0;
  void apply(const PaymentCharged& charged) { cents = charged.cents(); }
  void apply(const auto&) {}
};

TEST(MissingEvent, GivesNoValuesToACallThroughAnOwnState) {
  struct FromState : Unfinished<PaymentSteps<Paid>> {
    PaymentRefunded refund(const ShipmentRefused&, Step& step, const Paid& paid) override {
      return send_back(step, paid.cents);
    }
  };
  struct WithoutState : Unfinished<PaymentSteps<Paid>> {
    PaymentRefunded refund(const ShipmentRefused&, Step& step) override { return send_back(step, 300); }
  };
  EXPECT_EQ(refunds_of<FromState>(), 0);
  EXPECT_EQ(refunds_of<WithoutState>(), 1);
}

}  // namespace
}  // namespace purchase::missing_event
