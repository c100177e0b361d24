// Steps that fail after a call has been answered, and what operators then do.
#include "support/patterns/outside_calls.hpp"

#include <gmock/gmock.h>

namespace patterns {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class FailingCallers : public OutsideCalls {
 protected:
  int confirm() { return send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: true"), "yes").status; }
  /// A call that the provider does not accept while `problem_` is set.
  void send_receipt(Step& step) const {
    static_cast<void>(step.call(
        "receipt", [&](const std::string&) { return problem_ ? throw Error(*problem_, "not accepted") : true; },
        {.keeps_keys = std::chrono::hours(6)}));
  }
  /// A command that is refused abandons its calls.
  [[noreturn]] static void give_up() { throw Error(Disposition::park, "the hall is full"); }

  std::optional<Disposition> problem_;
};

TEST_F(FailingCallers, TheChargeOfACommandThatGivesUpIsListedUntilItIsSentAgain) {
  order();
  service_.after_confirm = [](Step&) { give_up(); };
  EXPECT_EQ(confirm(), 422);
  EXPECT_THAT(unknown(), SizeIs(1));
  service_.after_confirm = [](Step&) {};
  EXPECT_EQ(confirm(), 201);
  EXPECT_THAT(unknown(), IsEmpty());
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents);
}

TEST_F(FailingCallers, ATimerWaitsForAPivotThatKeepsFailingAfterItsCharge) {
  order();
  service_.after_confirm = [](Step&) { throw Error(Disposition::retry, "the cache is down"); };
  EXPECT_EQ(confirm(), 503);
  world_.advance(24h);
  EXPECT_EQ(count("Expired"), 0U);
  EXPECT_EQ(count("StepStuck"), 1U);
}

TEST_F(FailingCallers, ATimerWaitsForAPivotWhoseChargeIsAnswered) {
  order();
  problem_ = Disposition::retry;
  service_.after_confirm = [&](Step& step) { send_receipt(step); };
  EXPECT_EQ(confirm(), 503);
  world_.advance(20min);
  problem_.reset();
  world_.advance(24h);
  EXPECT_EQ(count("Confirmed"), 1U);
  EXPECT_EQ(count("Expired"), 0U);
}

TEST_F(FailingCallers, TheProviderDoesNotOverruleAnOperator) {
  unanswered_ = "ticket";
  service_.instead_of_pay = [&](Step& step) {
    if (!service_.ask(step, "charge", "ticket", 1900)) throw NotYet("no funds");
  };
  order();
  world_.advance(1min);
  unanswered_.clear();
  EXPECT_TRUE(settle(unknown().at(0).key(), "0"));
  EXPECT_EQ(count("Paid"), 0U);
}

TEST_F(FailingCallers, AnAnswerIsKeptAfterNotYetAndWhileALaterCallIsUnknown) {
  int runs = 0;
  unanswered_ = "receipt";
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    if (++runs == 1) throw NotYet("once");
    service_.ask(step, "send", "receipt");
  };
  order();
  world_.advance(3h);
  EXPECT_THAT(keys_["ticket of a"], SizeIs(1));
}

TEST_F(FailingCallers, AnEditDoesNotPassOffAnOldChargeAsANewOne) {
  problem_ = Disposition::park;
  service_.instead_of_pay = [&](Step& step) {
    const std::int64_t cents = 100 + 100 * static_cast<std::int64_t>(service_.seats);
    service_.ask(step, "charge", "ticket for " + std::to_string(cents), cents);
    send_receipt(step);
  };
  order();
  const auto key = keys_["ticket for 100 of a"].at(0);
  problem_.reset();
  ASSERT_TRUE(acts().retry(stuck().message_id, [](const WaitingMessage&) {
    return make<fair::Ordered>("id: 'a' seats: 4").SerializeAsString();
  }));
  world_.advance(1min);
  EXPECT_THAT(stuck().reason, HasSubstr(key + " of step Pay may have been applied"));
  provider_.reverse("by hand", key);
  EXPECT_TRUE(settle(key, std::nullopt));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(provider_.balance(), 500);
}

TEST_F(FailingCallers, ADiscardedMessageLeavesItsChargeListed) {
  problem_ = Disposition::park;
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    send_receipt(step);
  };
  order();
  EXPECT_TRUE(acts().discard(stuck().message_id));
  EXPECT_THAT(unknown(), ::testing::Contains(::testing::Field(&CallRecord::request, "ticket of a")));
}

TEST_F(FailingCallers, ADismissedCallDoesNotPushItsSuccessorOntoAnotherKey) {
  std::int64_t cents = 100;  // a price that a new deployment corrects
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket for " + std::to_string(cents), cents);
    service_.ask(step, "charge", "fee", 30);
    if (cents == 100) throw Error(Disposition::park, "wrong total");
  };
  order();
  const auto key = keys_["ticket for 100 of a"].at(0);
  cents = 500;
  provider_.reverse("by hand", key);
  EXPECT_TRUE(settle(key, std::nullopt));
  EXPECT_EQ(provider_.balance(), 30) << "no new call is made past the fee";
  EXPECT_TRUE(settle(keys_["fee of a"].at(0), "1"));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(provider_.balance(), 530);
}

TEST_F(FailingCallers, AResentCommandGetsTheAnswerOfTheOperator) {
  order();
  service_.after_confirm = [](Step&) { give_up(); };
  EXPECT_EQ(confirm(), 422);
  const auto key = unknown().at(0).key();
  provider_.reverse("by hand", key);
  EXPECT_TRUE(settle(key, "0"));
  service_.after_confirm = [](Step&) {};
  EXPECT_EQ(confirm(), 201);
  EXPECT_EQ(count("Confirmed"), 0U) << "the deposit was given back";
}

TEST_F(FailingCallers, ATimerWaitsForAPivotThatAnOperatorHasAnswered) {
  order();
  unanswered_ = "deposit";
  problem_ = Disposition::retry;
  service_.after_confirm = [&](Step& step) { send_receipt(step); };
  EXPECT_EQ(confirm(), 503);
  world_.advance(20min);
  EXPECT_TRUE(settle(unknown().at(0).key(), "1"));
  problem_.reset();
  world_.advance(24h);
  EXPECT_EQ(count("Expired"), 0U);
  EXPECT_EQ(count("Confirmed"), 1U);
}

TEST_F(FailingCallers, APivotWaitsForATimerWhoseCallIsUnknown) {
  order();
  unanswered_ = "reminder";
  world_.advance(901s);
  EXPECT_EQ(confirm(), 503);
  world_.advance(10min);
  EXPECT_EQ(confirm(), 503);
  unanswered_.clear();
  world_.advance(1h);
  EXPECT_EQ(confirm(), 410);
  EXPECT_EQ(provider_.balance(), 0);
}

TEST_F(FailingCallers, ADiscardAfterAnOperatorsAnswerLeavesTheChargeListed) {
  unanswered_ = "ticket";
  problem_ = Disposition::park;
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    send_receipt(step);
  };
  order();
  EXPECT_TRUE(settle(unknown().at(0).key(), "1"));
  EXPECT_TRUE(acts().discard(stuck().message_id));
  world_.advance(1h);
  EXPECT_THAT(unknown(), ::testing::Contains(::testing::Field(&CallRecord::request, "ticket of a")));
}

TEST_F(FailingCallers, AResendThatIsNotAcceptedIsRepeatedUntilItsAbandonedChargeIsBooked) {
  order();
  service_.after_confirm = [](Step&) { give_up(); };
  EXPECT_EQ(confirm(), 422);
  service_.after_confirm = [](Step& step) {
    step.call("receipt", [](const std::string&) { throw Error(Disposition::retry, "429"); },
              {.keeps_keys = std::chrono::hours(6)});
  };
  EXPECT_EQ(confirm(), 503);
  world_.advance(1h);
  EXPECT_EQ(count("StepStuck"), 1U);
  service_.after_confirm = [](Step&) {};
  world_.advance(1h);
  EXPECT_EQ(count("Confirmed"), 1U);
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents);
}

TEST_F(FailingCallers, ARefusedCommandListsItsAnsweredCallOnceAndRepeatsItOnlyAfterADismissal) {
  order();
  service_.after_confirm = [](Step& step) {
    if (!step.add("lamps", -1)) throw Error(Disposition::park, "refused");
  };
  provider_.inject([](const std::string&, const std::string&) { return FakeProvider::Fault::decline; });
  EXPECT_EQ(confirm(), 422);
  provider_.inject({});
  EXPECT_EQ(confirm(), 422);
  EXPECT_EQ(provider_.balance(), fair::ticket_cents) << "the decline is final";
  ASSERT_THAT(unknown(), SizeIs(1));
  EXPECT_TRUE(settle(unknown().at(0).key(), std::nullopt));
  for (int time = 0; time < 2; ++time) EXPECT_EQ(confirm(), 422);
  EXPECT_THAT(unknown(), SizeIs(1));
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents);
}

TEST_F(FailingCallers, ADifferentRequestAfterADismissalGetsANewKey) {
  order();
  std::int64_t cents = 100;
  service_.after_confirm = [&](Step& step) {
    service_.ask(step, "charge", "fee " + std::to_string(cents), cents);
    if (cents == 100) give_up();
  };
  EXPECT_EQ(confirm(), 422);
  const auto key = keys_["fee 100 of a"].at(0);
  provider_.reverse("by hand", key);
  EXPECT_TRUE(settle(key, std::nullopt));
  cents = 500;
  EXPECT_EQ(confirm(), 201);
  EXPECT_NE(keys_["fee 500 of a"].at(0), key);
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents + 500) << unknown().size() << " listed";
}

TEST_F(FailingCallers, ACommandDeclinesOnAnOperatorsAnswer) {
  order();
  bool pending = true;
  service_.after_confirm = [&](Step& step) {
    if (!service_.ask(step, "charge", "fee", 100)) throw Error(Disposition::park, "the card was declined");
    if (pending) give_up();
  };
  const auto ask = [&] { return send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: false"), "no").status; };
  EXPECT_EQ(ask(), 422);
  const auto key = unknown().at(0).key();
  provider_.reverse("by hand", key);
  EXPECT_TRUE(settle(key, "0"));
  pending = false;
  EXPECT_EQ(ask(), 422);
  world_.advance(24h);
  EXPECT_EQ(count("Expired"), 1U) << unknown().size() << " listed";
}

TEST_F(FailingCallers, AReplacementOfADismissedCallKeepsItsKeyInAResend) {
  order();
  std::int64_t cents = 100;
  bool pending = true;
  unanswered_ = "fee 100";
  service_.after_confirm = [&](Step& step) {
    service_.ask(step, "charge", "fee " + std::to_string(cents), cents);
    if (pending) give_up();
  };
  EXPECT_EQ(confirm(), 503);
  const auto key = keys_["fee 100 of a"].at(0);
  provider_.reverse("by hand", key);
  cents = 500;
  EXPECT_TRUE(settle(key, std::nullopt));
  pending = false;
  EXPECT_EQ(confirm(), 201);
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents + 500) << unknown().size() << " listed";
}

TEST_F(FailingCallers, AResendWithOtherCallsDoesNotChargeAgain) {
  order();
  bool first = true;
  service_.after_confirm = [&](Step& step) {
    if (!first) service_.ask(step, "send", "notice");  // stands for a state that has changed
    service_.ask(step, "charge", "fee", 100);
    if (first) give_up();
  };
  EXPECT_EQ(confirm(), 422);
  first = false;
  EXPECT_EQ(confirm(), 503);
  world_.advance(1h);
  EXPECT_EQ(count("StepStuck"), 1U);
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents + 100) << unknown().size() << " listed";
}

TEST_F(FailingCallers, AnUnknownReplacementOfADismissedCallIsRepeated) {
  order();
  std::int64_t cents = 100;
  service_.after_confirm = [&](Step& step) {
    service_.ask(step, "charge", "fee " + std::to_string(cents), cents);
    if (cents == 100) give_up();
  };
  const auto withdraw = [&] { return send("Confirm", make<fair::ConfirmVisit>("id: 'a'"), "no").status; };
  EXPECT_EQ(withdraw(), 422);
  EXPECT_TRUE(settle(unknown().at(0).key(), std::nullopt));
  cents = 500;
  unanswered_ = "fee 500";
  EXPECT_EQ(withdraw(), 503);
  unanswered_.clear();
  world_.advance(1h);
  EXPECT_EQ(count("Withdrawn"), 1U);
}

TEST_F(FailingCallers, AResendThatFailsAfterAnOperatorsAnswerIsNotForgotten) {
  order();
  service_.after_confirm = [](Step&) { give_up(); };
  EXPECT_EQ(confirm(), 422);
  EXPECT_TRUE(settle(unknown().at(0).key(), "1"));
  EXPECT_EQ(confirm(), 422);
  EXPECT_THAT(unknown(), SizeIs(1));
  service_.after_confirm = [](Step&) {};
  EXPECT_EQ(confirm(), 201);
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents);
}

TEST_F(FailingCallers, AResendWithOtherCallsDoesNotRepeatOneThatAnOperatorHasAnswered) {
  order();
  bool first = true;
  service_.after_confirm = [&](Step& step) {
    if (!first) service_.ask(step, "send", "notice");  // stands for a state that has changed
    service_.ask(step, "charge", "fee", 100);
    if (first) give_up();
  };
  EXPECT_EQ(confirm(), 422);
  for (const auto& call : unknown()) EXPECT_TRUE(settle(call.key(), "1"));
  first = false;
  EXPECT_EQ(confirm(), 201);
  world_.advance(1h);
  EXPECT_THAT(unknown(), IsEmpty());
  EXPECT_EQ(provider_.balance(), fair::ticket_cents + fair::deposit_cents + 100);
}

}  // namespace
}  // namespace patterns
