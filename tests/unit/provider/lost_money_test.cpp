// Mistakes in a step that would keep a customer's money. Each one is parked or listed.
#include "quadrille/testing/provider.hpp"
#include "unit/provider/shop.hpp"

namespace billed {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::FakeProvider;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class LostMoney : public ::testing::Test {
 protected:
  static std::string charge_at(const Provider& provider, Step& step) {
    const auto charge = provider.post(step, "/charges", {{"amount", 300}, {"order", step.key()}});
    return charge.is_declined() ? "" : charge.text("id");
  }
  /// The number of calls that are listed because of one more order, whose Charge runs `act` and then refuses.
  std::size_t listed_after_refusal(const Act& act) {
    payment.charging = [act](const OrderPlaced&, Step& step) {
      act(step);
      return PaymentDeclined();
    };
    const auto before = shop.listed().size();
    shop.place(std::to_string(++orders));
    EXPECT_EQ(shop.count<OrderCancelled>(), orders);
    return shop.listed().size() - before;
  }
  static void miss_a_coupon(Step& step) { EXPECT_FALSE(step.take("coupons", 1)); }

  FakeProvider fake;
  const Provider plain{"plain", {.keeps_keys = std::chrono::hours(6)}};
  const Provider judged{"judged", {.keeps_keys = std::chrono::hours(6), .judge = [](const auto&) {
                                     return quadrille::ProviderVerdict::by_status;
                                   }}};
  WrittenPayment payment;
  BilledShop shop{payment};
  int orders = 0;
};

TEST_F(LostMoney, ARefusalAfterAJudgedSuccessIsListed) {
  EXPECT_EQ(listed_after_refusal([&](Step& step) { charge_at(judged, step); }), 1U);
  EXPECT_TRUE(shop.acts().settle_call(shop.listed().at(0).key(), std::nullopt));
  EXPECT_THAT(shop.listed(), IsEmpty());
}

TEST_F(LostMoney, ARefusalThatTheDatabaseCausesAfterAnyCallIsListed) {
  EXPECT_EQ(listed_after_refusal([&](Step& step) { charge_at(plain, step), miss_a_coupon(step); }), 1U);
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)}), miss_a_coupon(step);
            }),
            1U);
}

TEST_F(LostMoney, AMailHidesNoCharge) {
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              charge_at(plain, step);
              miss_a_coupon(step);
              step.call_once("mail", [](const auto&) {});
            }),
            1U);
}

TEST_F(LostMoney, ARefundThatAwaitsOneStatusIsStuckAfterAnotherDecline) {
  const Provider strict("strict", {.keeps_keys = std::chrono::hours(6),
                                   .judge = [](const auto&) { return quadrille::ProviderVerdict::declined; }});
  payment.charging = [](const OrderPlaced& order, Step&) { return charged_as(order); };
  payment.refunding = [&](const PaymentCharged&, Step& step) {
    static_cast<void>(strict.post(step, "/refunds", {}, {.declines = std::set{404}}).is_declined());
  };
  fake.responds("/refunds", {.status = 200});
  shop.place("1", "lamp");
  EXPECT_THAT(shop.stuck(), ElementsAre(HasSubstr("this step cannot refuse")));
}

TEST_F(LostMoney, ADeclinedSecondChargeListsTheFirst) {
  fake.responds("/second", {.status = 402});
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              charge_at(judged, step);
              EXPECT_TRUE(judged.post(step, "/second").is_declined());
            }),
            1U);
}

TEST_F(LostMoney, ARefusalAfterTwoChargesListsBoth) {
  fake.sends("/second");
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              charge_at(judged, step);
              judged.post(step, "/second");
            }),
            2U);
}

TEST_F(LostMoney, OrdinaryRefusalsListNothing) {
  fake.sends("/customers");
  EXPECT_EQ(
      listed_after_refusal([&](Step& step) {
        EXPECT_FALSE(step.call("charge", [](const auto&) { return false; }, {.keeps_keys = std::chrono::hours(6)}));
        miss_a_coupon(step);
      }),
      0U);
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              const auto id = charge_at(judged, step);
              miss_a_coupon(step);
              judged.post(step, "/refunds", {{"charge", id}});
              step.needs_no_reversal();
            }),
            0U);
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              judged.post(step, "/customers");
              step.needs_no_reversal();
              step.call_once("mail", [](const auto&) {});
              miss_a_coupon(step);
            }),
            0U);
  fake.inject([](const auto&, const auto&) { return FakeProvider::Fault::decline; });
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              EXPECT_EQ(charge_at(plain, step), "");
              miss_a_coupon(step);
            }),
            0U);
}

TEST_F(LostMoney, ARefusalListsEachAnsweredCallThatIsNoDecline) {
  fake.sends("/customers");
  EXPECT_EQ(
      listed_after_refusal([&](Step& step) { step.call("charge", [](const auto&) { return std::string("held"); }); }),
      1U);
  fake.inject([](const auto&, const auto&) { return FakeProvider::Fault::decline; });
  EXPECT_EQ(listed_after_refusal([&](Step& step) {
              plain.post(step, "/customers");
              EXPECT_EQ(charge_at(plain, step), "");
            }),
            1U);
}

TEST_F(LostMoney, AChargeWithoutAnEventStopsItsCompensationUntilItIsDismissed) {
  payment.charging = [&](const OrderPlaced&, Step& step) -> ChargeResult {
    charge_at(plain, step);
    return step.already_recorded();
  };
  shop.place("1");
  shop.world.advance(16min);
  EXPECT_EQ(shop.count<PaymentRefunded>(), 0);
  const auto key = fake.ledger().at(0).key;
  EXPECT_THAT(shop.stuck(), ElementsAre(HasSubstr(key + " of step Charge stands without an event")));
  EXPECT_TRUE(shop.acts().settle_call(key, std::nullopt));
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCancelled>(), 1);
}

using OperatorsCancellation = LostMoney;

TEST_F(OperatorsCancellation, KeepsItsWhyFromTheClientsOfASagaWithoutCancel) {
  payment.charging = [](const OrderPlaced&, Step& step) -> ChargeResult { return step.already_recorded(); };
  shop.place("1");
  ASSERT_TRUE(shop.acts("order").fire_timer(shop.world.recorded().front().saga_id, "Expire"));
  shop.world.advance(1min);
  const auto events = shop.world.recorded();
  const auto end = std::ranges::find(events, OrderCancelled::descriptor()->full_name(), &quadrille::Event::type);
  ASSERT_NE(end, events.end());
  OrderCancelled cancelled;
  ASSERT_TRUE(cancelled.ParseFromString(end->payload));
  EXPECT_EQ(cancelled.reason(), "cancelled by an operator");
}

TEST_F(LostMoney, ADiscardedChargeStopsItsCompensation) {
  payment.charging = [&](const OrderPlaced&, Step& step) -> ChargeResult {
    charge_at(plain, step);
    throw quadrille::Error(quadrille::Disposition::park, "broken");
  };
  shop.place("1");
  ASSERT_TRUE(shop.acts().discard(shop.store().begin()->pending().list("payment", {}, 1).at(0).message_id));
  shop.world.advance(16min);
  EXPECT_EQ(shop.count<PaymentRefunded>(), 0);
  EXPECT_THAT(shop.stuck(), ElementsAre(HasSubstr("stands without an event")));
}

}  // namespace
}  // namespace billed
