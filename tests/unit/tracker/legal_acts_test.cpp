// What a person may do about a saga, by the declared graph.
#include "tracker/verdict/legal_acts.hpp"

#include "shop_sagas.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quadrille::tracker {
namespace {

using ::testing::HasSubstr;

class LegalActs : public ::testing::Test {
 protected:
  [[nodiscard]] LegalAct act(const std::string& name, std::chrono::seconds later = std::chrono::seconds(1)) const {
    for (auto& found : legal_acts(saga_.standing(later), saga_.choreography.get()))
      if (found.act == name) return found;
    ADD_FAILURE() << "nothing is said of " << name;
    return {};
  }
  ShopSagas saga_;
};

TEST_F(LegalActs, ASagaCanBeCancelledWhileItsPivotHasNotDecided) {
  const int placed = saga_.say("order", "OrderPlaced", -1);
  auto cancel = act("cancel");
  EXPECT_TRUE(cancel.allowed) << cancel.reason;
  EXPECT_EQ(cancel.participant, "order");
  EXPECT_EQ(cancel.step, "GiveUp");
  const int authorized = saga_.say("payment", "PaymentAuthorized", placed);
  EXPECT_TRUE(act("cancel").allowed);
  saga_.say("inventory", "StockReserved", authorized);
  cancel = act("cancel");
  EXPECT_FALSE(cancel.allowed);
  EXPECT_THAT(cancel.reason, HasSubstr("pivot has decided"));
}

TEST(LegalActsInALoop, EachRoundHasItsOwnTimer) {
  const auto folder = root() / "tests/support/patterns";
  const Choreography rides(checker::Contracts({folder / "ride"}, {folder}));
  Trail trail("s");
  int count = 0;
  const auto timers_after = [&](const std::string& source, const std::string& type) {
    Event event;
    event.causation_id = count == 0 ? "" : std::to_string(count);
    event.id = std::to_string(++count);
    event.type = "ride." + type;
    event.source = source;
    event.saga_id = "s";
    event.recorded_at = TimePoint(std::chrono::seconds(count));
    trail.add({event, 0});
    return judge(trail, &rides, event.recorded_at).front().timers.size();
  };
  EXPECT_EQ(timers_after("rides", "Asked"), 0);
  EXPECT_EQ(timers_after("dispatch", "NobodyNear"), 0);
  EXPECT_EQ(timers_after("rides", "AskedAgain"), 0);
  EXPECT_EQ(timers_after("dispatch", "Offered"), 1);
  const auto acts = legal_acts(judge(trail, &rides, TimePoint{}).front(), &rides);
  EXPECT_THAT(std::ranges::find(acts, "cancel", &LegalAct::act)->leave_loops,
              ::testing::ElementsAre(::testing::Pair("offers", 3)));
  EXPECT_EQ(timers_after("dispatch", "Lapsed"), 0);
  EXPECT_EQ(timers_after("rides", "AskedAgain"), 0);
  EXPECT_EQ(timers_after("dispatch", "Offered"), 1);
}

TEST(LegalActsWithAReminder, CancellingFiresTheExpiryAndTheReminderStaysArmed) {
  const auto folder = root() / "tests/unit/short";
  const Choreography leave(checker::Contracts({folder / "leave.proto"}, {folder}));
  Trail trail("s");
  for (const std::string type : {"Requested", "Reminded"}) {
    const bool is_first = type == "Requested";
    Event event{.id = type, .type = "leave." + type, .source = "approvals"};
    event.causation_id = is_first ? "" : "Requested";
    event.saga_id = "s";
    event.recorded_at = TimePoint(std::chrono::days(is_first ? 0 : 1));
    trail.add({event, 0});
    const auto standing = judge(trail, &leave, event.recorded_at).front();
    const auto acts = legal_acts(standing, &leave);
    EXPECT_EQ(std::ranges::find(acts, "cancel", &LegalAct::act)->step, "Expire");
    ASSERT_EQ(standing.timers.size(), 2U);
    EXPECT_EQ(standing.timers.front().due_at, event.recorded_at + std::chrono::days(1));
  }
}

TEST_F(LegalActs, WhatIsBeingUndoneOrOverIsNotCancelled) {
  const int placed = saga_.say("order", "OrderPlaced", -1);
  const int declined = saga_.say("payment", "PaymentDeclined", placed);
  EXPECT_THAT(act("cancel").reason, HasSubstr("already compensating"));
  saga_.say("order", "OrderRejected", declined);
  EXPECT_THAT(act("cancel").reason, HasSubstr("has ended"));
}

TEST_F(LegalActs, WhatThePivotHasRefusedIsBeingUndone) {
  const int placed = saga_.say("order", "OrderPlaced", -1);
  const int authorized = saga_.say("payment", "PaymentAuthorized", placed);
  saga_.say("inventory", "StockRefused", authorized);
  EXPECT_FALSE(act("cancel").allowed);
  EXPECT_THAT(act("cancel").reason, HasSubstr("already compensating"));
}

TEST_F(LegalActs, AParkedMessageIsRetriedOrDiscardedBeforeAnythingIsResolved) {
  const int placed = saga_.say("order", "OrderPlaced", -1);
  EXPECT_FALSE(act("retry").allowed);
  EXPECT_FALSE(act("resolve").allowed);
  saga_.stuck("payment", "Authorize", "m1", placed);
  EXPECT_TRUE(act("retry").allowed);
  EXPECT_EQ(act("retry").participant, "payment");
  EXPECT_EQ(act("retry").message_id, "m1");
  EXPECT_TRUE(act("discard").allowed);
  EXPECT_FALSE(act("resolve").allowed);
  EXPECT_THAT(act("resolve").reason, HasSubstr("payment"));
}

TEST_F(LegalActs, ASagaThatWaitsForWhatWasDiscardedStaysStuckAndIsResolved) {
  const int placed = saga_.say("order", "OrderPlaced", -1);
  const int authorized = saga_.say("payment", "PaymentAuthorized", placed);
  const int reserved = saga_.say("inventory", "StockReserved", authorized);
  saga_.stuck("payment", "Capture", "m1", reserved);
  saga_.discarded("payment", "m1", reserved);
  const auto standing = saga_.standing(std::chrono::seconds(1));
  EXPECT_EQ(standing.state, State::stuck);
  ASSERT_EQ(standing.stuck.size(), 1U);
  EXPECT_THAT(standing.stuck[0].error, HasSubstr("a test order"));
  EXPECT_FALSE(act("retry").allowed);
  EXPECT_THAT(act("retry").reason, HasSubstr("discarded"));
  EXPECT_TRUE(act("resolve").allowed) << act("resolve").reason;
  saga_.say("payment", "PaymentCaptured", reserved);
  EXPECT_EQ(saga_.standing(std::chrono::seconds(1)).state, State::running) << "it has come another way";
}

TEST_F(LegalActs, ATimerStepThatIsStuckIsRunNow) {
  saga_.stuck_timer("order", "GiveUp", saga_.say("order", "OrderPlaced", -1));
  const auto retry = act("retry");
  EXPECT_TRUE(retry.allowed) << retry.reason;
  EXPECT_EQ(retry.message_id, "");
  EXPECT_EQ(retry.participant, "order");
  EXPECT_EQ(retry.step, "GiveUp");
  EXPECT_TRUE(act("resolve").allowed);
}

TEST_F(LegalActs, WhatIsTriedOnByItselfHasNothingToRetry) {
  saga_.stuck("order", "Reject", "", saga_.say("order", "OrderPlaced", -1));
  const auto retry = act("retry");
  EXPECT_FALSE(retry.allowed);
  EXPECT_THAT(retry.reason, HasSubstr("retried automatically"));
}

TEST_F(LegalActs, PastItsDeadlineASagaMayBeResolvedByHand) {
  saga_.say("order", "OrderPlaced", -1);
  EXPECT_TRUE(act("resolve", std::chrono::hours(25)).allowed);
}

TEST_F(LegalActs, ASagaThatWaitsForNothingMayBeResolved) {
  const int placed = saga_.say("order", "OrderPlaced", -1);
  saga_.say("payment", "PaymentAuthorized", placed);
  saga_.say("order", "OrderRejected", -1);
  ASSERT_EQ(saga_.standing().state, State::compensating);
  EXPECT_TRUE(act("resolve").allowed) << act("resolve").reason;
}

TEST_F(LegalActs, WithoutAContractNothingIsCancelled) {
  saga_.say("order", "OrderPlaced", -1);
  const auto parts = judge(ShopSagas::trail_of(saga_.events), nullptr, saga_.events.back().recorded_at);
  for (const auto& found : legal_acts(parts.front(), nullptr))
    EXPECT_EQ(found.allowed, found.act == "resolve") << found.act;
}

}  // namespace
}  // namespace quadrille::tracker
