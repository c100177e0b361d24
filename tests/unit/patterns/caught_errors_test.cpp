// Steps that catch the error of a call, or judge its answer afterwards.
#include "call_rules.hpp"

namespace patterns::six_rules {
namespace {

TEST_F(CallRules, AStepThatFailsOnAStoredAnswerNamesItsKey) {
  service.on_charge = [&](Step& step) {
    if (step.call("pay", [&](const std::string&) { return ++runs; }, {.keeps_keys = std::chrono::hours(6)}) == 1)
      throw std::runtime_error("503");
  };
  sell();
  pass(24h);
  const auto reason = stuck().at(0).reason;
  EXPECT_TRUE(acts().resend_call(reason.substr(reason.rfind(' ') + 1))) << reason;
  pass(1min);
  EXPECT_TRUE(has("Shipped"));
}

TEST_F(CallRules, ARefusalAfterACaughtErrorListsTheEarlierCharge) {
  refused.insert("charge y");
  service.declines = true;
  service.on_charge = [&](Step& step) {
    charge(step, "x");
    EXPECT_THROW(charge(step, "y"), Error);
  };
  sell();
  EXPECT_EQ(listed().at(0).request, "charge x");
}

TEST_F(CallRules, ACompensationThatCommitsAPartOfItsRefundsListsTheRest) {
  refused.insert("refund ch_2");
  service.on_charge = [&](Step& step) {
    for (const auto* card : {"x", "y"}) charge(step, card);
  };
  service.on_refund = [&](Step& step) {
    try {
      for (const auto* card : {"x", "y"}) service.ask(step, "refund", card);
    } catch (const Error&) {
      return;
    }
  };
  sell("lamp");
  refused.clear();
  pass(2h);
  EXPECT_EQ(cards.balance(), kiosk::price);
  ASSERT_EQ(listed().size(), 1U);
  EXPECT_EQ(listed().front().request, "refund y");
}

TEST_F(CallRules, AnotherCallDoesNotHideAFailedRefund) {
  service.on_refund = [&](Step& step) {
    service.ask(step, "mail", "sorry");
    EXPECT_THROW(step.call("refund", [](const std::string&) { throw Error(Disposition::retry, "429"); },
                           {.keeps_keys = std::chrono::hours(6)}),
                 Error);
  };
  sell("lamp");
  ASSERT_EQ(listed().size(), 1U);
  EXPECT_EQ(listed().front().request, "refund");
  EXPECT_TRUE(acts().settle_call(listed().front().key(), std::nullopt));
  EXPECT_TRUE(listed().empty());
}

TEST_F(CallRules, ATimerForAFixedTimeIsNotPutOffByAnOutage) {
  const auto due = world.clock().now() + 9h;
  faults["charge x"] = Fault::lose_request;
  refused = {"parcel a"};
  service.on_charge = [&](Step& step) {
    charge(step, "x");
    step.deadline("Lapse", std::chrono::floor<std::chrono::milliseconds>(due - step.now()));
  };
  sell();
  pass(3h);
  faults.clear();
  pass(2h);
  EXPECT_LT(std::chrono::abs(store().begin()->deadlines().backlog(1).oldest.value_or(TimePoint()) - due), 1s);
}

TEST_F(CallRules, AnUnknownChargeIsNotRepeatedPastItsCancellation) {
  faults["charge x"] = Fault::lose_answer;
  service.on_charge = [&](Step& step) {
    EXPECT_THROW(charge(step, "x"), Unknown);
    faults.clear();
    step.call("cancel", [&](const std::string& key) { cards.reverse(key, keys["charge x"].back()); },
              {.keeps_keys = std::chrono::hours(6)});
    charge(step, "x");
  };
  sell();
  EXPECT_FALSE(has("Charged"));
  settle("charge x", std::nullopt);
  EXPECT_TRUE(has("Shipped"));
  EXPECT_EQ(cards.balance(), kiosk::price);
}

}  // namespace
}  // namespace patterns::six_rules
