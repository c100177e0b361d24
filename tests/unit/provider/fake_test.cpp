// The FakeProvider in place of a Provider's network.
#include "quadrille/testing/explore.hpp"
#include "unit/provider/client.hpp"

namespace billed {
namespace {

using quadrille::testing::Choreography;
using quadrille::testing::FakeProvider;
using quadrille::testing::message;
using ::testing::HasSubstr;
using ::testing::ThrowsMessage;

template <class Service>
void lamp_story(Choreography& system, FakeProvider& fake) {
  fake.limit(FakeProvider::strict());
  system.add<Order>().add<Service>().template add<Shipping>();
  system.when(message<PlaceOrder>("order_id: '1' item: 'lamp' cents: 300"));
}

TEST(FakedProvider, TheExplorersNeedNoLineForIt) {
  const auto found = quadrille::testing::explore_calls(lamp_story<Payment>);
  EXPECT_GT(found.runs, 10U);
  EXPECT_THAT(found.violations, ::testing::IsEmpty());
  const auto story = [](Choreography& system) {
    system.add<Order>().add<Payment>().add<Shipping>();
    system.when(message<PlaceOrder>("order_id: '1' item: 'book' cents: 300"));
  };
  EXPECT_GT(quadrille::testing::explore_saga(story, {.depth = 1}).runs, 10U);
}

struct ForgetsTheRefund : Payment {
  PaymentRefunded refund(const PaymentCharged&, Step&) override { return {}; }
};
struct RefundsNothing : Payment {
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    bank.post(step, "/refunds", {{"charge", charged.charge_id()}, {"amount", 0}});
    return {};
  }
};
struct IgnoresTheDecline : Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    auto charged = quadrille::from<PaymentCharged, "charge_id">(order);
    charged.set_charge_id(bank.post(step, "/charges", {{"amount", order.cents()}}).text("id"));
    return charged;
  }
};

TEST(FakedProvider, TheExplorerFindsAStepsMistakes) {
  const auto finds = [](void (*story)(Choreography&, FakeProvider&), const std::string& text) {
    EXPECT_THAT([&] { quadrille::testing::explore_saga(story, {.depth = 1}); },
                ThrowsMessage<std::runtime_error>(HasSubstr(text)));
  };
  finds(lamp_story<ForgetsTheRefund>, "was not reversed");
  finds(lamp_story<RefundsNothing>, "has the amount 0, and the charge has 330");
  finds(lamp_story<IgnoresTheDecline>, "does not ask is_declined()");
}

TEST(FakedProvider, OtherPathsAndMembersAreDeclared) {
  FakeProvider fake;
  const Provider bank("bank", {.keeps_keys = std::chrono::hours(6)});
  const Act pay = [&](Step& step) {
    const auto payment = bank.post_form(step, "/payments", {{"sum", {{"value", "250"}}}});
    EXPECT_EQ(payment.text("state"), "paid");
    EXPECT_EQ(fake.balance(), 250);
    bank.post(step, {"/payments/{}/cancel", payment.text("data.reference")});
    bank.post(step, "/mails", {{"to", "ada"}});
    EXPECT_EQ(bank.get(step, {"/rates/{}", "EUR"}).integer("rate"), 2);
    EXPECT_TRUE(bank.get(step, {"/rates/{}", "XXX"}).is_missing());
  };
  EXPECT_THAT(result_of(pay), HasSubstr(R"(say what it does with charges("/payments"))"));
  fake.charges("/payments");
  EXPECT_THAT(result_of(pay), HasSubstr("has no integer 'amount'"));
  fake.charges("/payments", {.amount = "sum.value", .id = "data.reference", .success = R"({"state":"paid"})"});
  fake.refunds("/payments/{}/cancel").sends("/mails");
  fake.answers("/rates/{}", R"({"rate":2})").answers("/rates/XXX", std::nullopt);
  EXPECT_EQ(result_of(pay), "done");
  EXPECT_EQ(fake.balance(), 0);
  EXPECT_EQ(fake.ledger().size(), 2U);
}

TEST(FakedProvider, AnswersOnAnotherThreadOnlyWhatItServes) {
  FakeProvider fake;
  Provider bank("bank", {.keeps_keys = std::chrono::hours(6)});
  const auto charge_elsewhere = [&] {
    std::jthread([&] { result_of([&](Step& step) { bank.post(step, "/charges", {{"amount", 5}}); }); }).join();
  };
  charge_elsewhere();
  EXPECT_EQ(fake.balance(), 0);
  fake.serve(bank);
  charge_elsewhere();
  EXPECT_EQ(fake.balance(), 5);
}

}  // namespace
}  // namespace billed
