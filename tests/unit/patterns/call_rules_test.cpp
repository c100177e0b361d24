// The six rules of outside calls, against a provider with the limits of real ones.
#include "call_rules.hpp"

#include "runtime/control/questions.hpp"

#include <gmock/gmock.h>

#include <random>

namespace patterns::six_rules {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::ThrowsMessage;

TEST(CallStatus, ChangesByThisTable) {
  using State = CallStatus::State;
  using enum CallStatus::Source;
  constexpr CallStatus started{State::unknown, no_one}, unknown{State::unknown, function};
  constexpr CallStatus answered{State::answered, function}, confirmed{State::answered, operator_};
  constexpr CallStatus failed{State::voided, function}, dismissed{State::voided, operator_};
  using runtime::CallEvent;
  constexpr std::array before{started, answered, unknown, failed, dismissed, confirmed};
  const std::map<CallEvent, std::array<CallStatus, 6>> table{
      {CallEvent::sent, {started, started, started, started, started, started}},
      {CallEvent::answered, {answered, answered, answered, answered, answered, answered}},
      {CallEvent::not_answered, {unknown, unknown, unknown, unknown, unknown, unknown}},
      {CallEvent::not_applied, {unknown, answered, unknown, failed, dismissed, confirmed}},
      {CallEvent::only_read, {failed, failed, failed, failed, failed, failed}},
      {CallEvent::confirmed, {confirmed, confirmed, confirmed, confirmed, confirmed, confirmed}},
      {CallEvent::dismissed, {dismissed, dismissed, dismissed, dismissed, dismissed, dismissed}}};
  for (const auto& [event, after] : table)
    for (std::size_t i = 0; i < before.size(); ++i)
      EXPECT_EQ(runtime::status_after(before.at(i), event), after.at(i)) << static_cast<int>(event) << ", " << i;
}

std::vector<std::string> explore_kiosk(FakeProvider::Limits limits, std::size_t depth = 1) {
  const auto story = [&](quadrille::testing::Choreography& system, FakeProvider& fake) {
    fake.limit(limits);
    auto service = std::make_unique<kiosk::Kiosk>();
    service->provider = kiosk::provider_of(fake, fake);
    system.add(std::move(service));
    for (const auto* sale : {"id: 'a' item: 'book'", "id: 'b' item: 'lamp'"}) system.when(make<kiosk::OpenSale>(sale));
  };
  return quadrille::testing::explore_calls(story, depth).violations;
}

TEST(CallExplorer, FindsNoFaultAgainstAStrictProvider) {
  EXPECT_THAT(explore_kiosk(FakeProvider::strict()), IsEmpty());
}

TEST(CallExplorer, FindsKeysThatAreTooLongAndWindowsThatAreTooWide) {
  EXPECT_THAT(explore_kiosk({.max_key_length = 35}), ::testing::Not(IsEmpty()));
  for (const auto lifetime : {0h, 1h})
    EXPECT_THAT(explore_kiosk({.key_lifetime = lifetime, .repeats_errors = true}),
                ::testing::Contains(HasSubstr("applied twice")));
}

TEST_F(CallRules, RepeatingAnUnknownRequestIsTheSameCallAndAnAnsweredOneTheNext) {
  faults["charge x"] = Fault::lose_answer;
  service.on_charge = [&](Step& step) {
    EXPECT_THROW(charge(step, "x"), Unknown);
    faults.clear();
    EXPECT_EQ(charge(step, "x"), "ch_1");
    EXPECT_EQ(charge(step, "x"), "ch_2");
  };
  sell();
  EXPECT_EQ(cards.balance(), 2 * kiosk::price);
}

TEST_F(CallRules, AnAnswerAndTheStepsTimeOutliveTheKeyButAReadDoesNot) {
  service.on_charge = [&](Step& step) {
    charge(step, std::to_string(step.now().time_since_epoch().count()));
    if (step.read("status", [&] { return ++runs; }) == 1) throw Error(Disposition::park, "no tax rate");
  };
  sell();
  pass(72h);
  retry();
  EXPECT_TRUE(has("Shipped"));
  EXPECT_EQ(cards.balance(), kiosk::price);
}

TEST_F(CallRules, ACaughtErrorThatLedToAnotherCallIsReplayed) {
  refused = {"charge first"};
  service.on_charge = [&](Step& step) {
    EXPECT_THAT([&] { charge(step, "first"); }, ThrowsMessage<Error>("429"));
    refused.clear();
    charge(step, "second");
    if (++runs < 3) throw std::runtime_error("a bug");
  };
  service.on_refund = [&](Step& step) { service.ask(step, "refund", "second"); };
  sell("lamp");
  EXPECT_THAT(keys["charge first"], SizeIs(1));
  EXPECT_TRUE(has("Refunded"));
  EXPECT_EQ(cards.balance(), 0);
}

TEST_F(CallRules, AChangedRequestIsParkedUnsentEvenIfTheStepCatchesThat) {
  service.on_charge = [&](Step& step) {
    try {
      charge(step, ++runs == 1 ? "old" : "new");
    } catch (const std::exception&) {
      return;
    }
    if (runs == 1) throw NotYet("later");
  };
  sell();
  EXPECT_THAT(stuck().at(0).reason, HasSubstr(keys["charge old"].at(0)));
  EXPECT_FALSE(keys.contains("charge new"));
  settle("charge old", std::nullopt);
  EXPECT_NE(keys["charge new"].at(0), keys["charge old"].at(0));
  EXPECT_TRUE(has("Shipped"));
}

TEST_F(CallRules, AnUnknownCallWaitsForAnOperatorAfterItsWindow) {
  faults["charge a"] = Fault::lose_request;
  sell();
  pass(5h);
  faults.clear();
  pass(48h);
  retry();
  EXPECT_EQ(cards.balance(), 0);
  EXPECT_THAT(stuck().at(0).reason, HasSubstr("resend window"));
  EXPECT_FALSE(runtime::Questions("kiosk", store()).unknown_calls(world.clock().now()).call(0).pending());
  EXPECT_THAT(acts().resend_calls("Ship", world.clock().now()), IsEmpty());
  EXPECT_THAT(acts().resend_calls("Charge", world.clock().now()), ElementsAre(keys["charge a"].at(0)));
  pass(1min);
  EXPECT_TRUE(has("Shipped"));
}

TEST_F(CallRules, AWindowOfZeroSendsOnceForEachPermission) {
  faults["mail a"] = Fault::lose_request;
  sell();
  EXPECT_TRUE(acts().resend_call(listed().at(0).key()));
  pass(1h);
  EXPECT_THAT(keys["mail a"], SizeIs(2));
  faults.clear();
  settle("mail a", std::nullopt);
  EXPECT_NE(keys["mail a"].at(2), keys["mail a"].at(0)) << "the provider may have stored an error";
  EXPECT_TRUE(has("Mailed"));
}

TEST_F(CallRules, ANegativeWindowNeverEnds) {
  service.on_return = [&](Step& step) { charge(step, "fee"); };
  faults["charge fee"] = Fault::lose_request;
  EXPECT_EQ(take_back(), 503);
  pass(48h);
  faults.clear();
  EXPECT_EQ(take_back(), 201);
}

TEST_F(CallRules, ARefusedCommandListsItsChargeAndAResendFindsIt) {
  service.on_return = [&](Step& step) {
    charge(step, "fee");
    if (++runs < 3) throw Error(Disposition::park, "sold out");
  };
  for (const int status : {422, 422, 201}) {
    EXPECT_EQ(take_back(), status);
    EXPECT_THAT(listed(), SizeIs(status == 422 ? 1 : 0));
    pass(72h);
  }
  EXPECT_THAT(keys["charge fee"], SizeIs(1));
}

TEST_F(CallRules, AnOperatorsAnswerIsCheckedAtOnce) {
  const auto lost = []<class Answer>(Answer) { return [](const std::string&) -> Answer { throw Unknown("call"); }; };
  service.on_charge = [&](Step& step) {
    EXPECT_FALSE(step.call("bool", lost(true), {.keeps_keys = std::chrono::hours(6)}));
    EXPECT_EQ(step.call("byte", lost(std::uint8_t()), {.keeps_keys = std::chrono::hours(6)}), 255);
    EXPECT_EQ(step.call("message", lost(kiosk::Opened()), {.keeps_keys = std::chrono::hours(6)}).id(), "x");
  };
  sell();
  for (const auto& answers : {std::pair{"no", "false"}, {"256", "255"}, {"{}", "\n\1x"}}) {
    EXPECT_THAT([&] { return acts().settle_call(listed().at(0).key(), answers.first); },
                ThrowsMessage<Error>(HasSubstr("this call returns")));
    EXPECT_TRUE(acts().settle_call(listed().at(0).key(), answers.second));
    pass(1min);
  }
  EXPECT_TRUE(has("Charged"));
}

TEST_F(CallRules, AFallbackIsNotFollowedByTheCallThatItReplaced) {
  bool catches_all = false;
  service.on_charge = [&](Step& step) {
    try {
      step.call("first", [&](const std::string&) { throw std::range_error(std::to_string(++runs)); },
                {.keeps_keys = std::chrono::hours(6)});
    } catch (const std::range_error&) {
      charge(step, "second");
      throw NotYet("later");
    } catch (const Unknown&) {
      if (!catches_all) throw;
      charge(step, "second");
    }
  };
  sell();
  retry();
  EXPECT_THAT(stuck().at(0).reason, HasSubstr("the retry does not catch that failure"));
  catches_all = true;
  retry();
  EXPECT_TRUE(has("Shipped"));
  EXPECT_EQ(runs, 1);
}

TEST_F(CallRules, AVoidRequestAfterAnotherCallIsTheNextCall) {
  refused = {"charge x"};
  service.on_charge = [&](Step& step) {
    EXPECT_THROW(charge(step, "x"), Error);
    step.call("create the customer", [&](const std::string&) { refused.clear(); },
              {.keeps_keys = std::chrono::hours(6)});
    charge(step, "x");
    if (++runs == 1) throw NotYet("later");
  };
  sell();
  EXPECT_TRUE(has("Shipped"));
  EXPECT_EQ(cards.balance(), kiosk::price);
}

TEST_F(CallRules, AChargeThatItsOwnStepHasRefundedIsNotBooked) {
  service.on_charge = [&](Step& step) {
    const auto id = charge(step, "x");
    if (++runs > 1) return;
    service.ask(step, "refund", id);
    throw NotYet("later");
  };
  sell();
  EXPECT_TRUE(acts().settle_call(stuck().at(0).reason.substr(9, 36), ""));
  pass(1min);
  EXPECT_FALSE(has("Charged"));
  settle("charge x", std::nullopt);
  EXPECT_TRUE(has("Shipped"));
  EXPECT_EQ(cards.balance(), kiosk::price);
}

TEST_F(CallRules, ADismissedCallIsNotMadePastTheOneThatReplacedIt) {
  std::string card = "old";
  faults["charge old"] = Fault::lose_request;
  service.on_charge = [&](Step& step) { throw NotYet(charge(step, card)); };
  sell();
  card = "new";
  settle("charge old", std::nullopt);
  faults.clear();
  card = "old";
  pass(1h);
  EXPECT_EQ(cards.balance(), kiosk::price);
}

TEST_F(CallRules, ADismissedCallWhoseErrorIsReplayedCanStillBeResent) {
  faults["charge x"] = Fault::lose_request;
  service.on_charge = [&](Step& step) {
    int failures = 0;
    for (const auto* card : {"x", "y"}) try {
        charge(step, card);
      } catch (const Error&) {
        ++failures;
      }
    if (failures > 0) throw Error(Disposition::park, "some have failed");
  };
  sell();
  faults.clear();
  settle("charge x", std::nullopt);
  pass(1h);
  EXPECT_TRUE(acts().resend_call(listed().at(0).key()));
  pass(1min);
  EXPECT_TRUE(has("Shipped"));
  EXPECT_EQ(cards.balance(), 2 * kiosk::price);
}

/// Each attempt wants other charges, and fails at random. The oracle is the provider's ledger.
void charge_at_random(std::uint32_t seed) {
  std::mt19937 random(seed);
  CallRules test;
  std::vector<std::string> wanted;
  std::set<std::string> booked;
  bool is_calm = false;
  test.service.on_charge = [&](Step& step) {
    booked.clear();
    for (const auto& card : wanted) {
      booked.insert(test.charge(step, card));
      if (!is_calm && random() % 2 == 0) throw Error(Disposition::park, "a bug");
    }
  };
  const auto operate = [&] {
    for (const auto& message : test.stuck()) {
      if (!message.reason.starts_with("the call ")) continue;
      const auto key = message.reason.substr(9, 36);
      test.cards.reverse(std::to_string(random()), key);
      EXPECT_TRUE(test.acts().settle_call(key, std::nullopt));
    }
    test.retry();
  };
  for (int round = 0; round < 16 && !test.has("Charged"); ++round) {
    is_calm = round > 4;
    test.faults.clear();
    test.refused.clear();
    if (!is_calm) {
      wanted.resize(1 + random() % 3);
      for (auto& card : wanted) card = std::to_string(random() % 3);
      test.faults["charge " + std::to_string(random() % 4)] =
          random() % 2 == 0 ? Fault::lose_answer : Fault::lose_request;
      test.refused.insert("charge " + std::to_string(random() % 6));
    }
    round == 0 ? test.sell() : operate();
    test.pass(8h);
  }
  ASSERT_TRUE(test.has("Charged"));
  std::set<std::string> kept;
  for (const auto& entry : test.cards.ledger())
    if (entry.amount > 0 && entry.reversals == 0) kept.insert(entry.id);
  EXPECT_EQ(kept, booked);
  EXPECT_EQ(kept.size(), wanted.size());
}

TEST(RandomCalls, TheProviderKeepsExactlyWhatTheStepHasBooked) {
  for (std::uint32_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    charge_at_random(seed);
  }
}

}  // namespace
}  // namespace patterns::six_rules
