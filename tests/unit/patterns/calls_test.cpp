// Outside calls on the runtime with in-memory ports.
#include "support/patterns/fair/providers.hpp"
#include "support/patterns/make.hpp"
#include "support/patterns/outside_calls.hpp"

#include <gmock/gmock.h>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using quadrille::testing::Choreography;
using quadrille::testing::FakeProvider;
using ::testing::Contains;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

/// One visitor confirms, one withdraws, and one never answers. The clients give up on an error.
template <class Service>
void visit_fair(Choreography& system, FakeProvider& provider) {
  auto service = std::make_unique<Service>();
  service->provider = fair::provider_of(provider);
  system.add(std::move(service));
  for (const std::string id : {"comes", "withdraws", "forgets"})
    system.when(make<fair::OrderTickets>("seats: 2 id: '" + id + "'"));
  system.advance(2min);
  for (const auto* command : {"id: 'comes' comes: true", "id: 'withdraws'"}) try {
      system.when(make<fair::ConfirmVisit>(command));
    } catch (const std::runtime_error& refused) {
      EXPECT_THAT(refused.what(), HasSubstr("status"));
    }
}

TEST(CallExplorer, FindsThePlainRecipeCorrectUnderEveryFault) {
  const auto found = quadrille::testing::explore_calls(visit_fair<fair::Fair>);
  EXPECT_THAT(found.violations, IsEmpty());
  EXPECT_GT(found.runs, 150U);
}

TEST(CallExplorer, FindsARefundThatAssumesTheFirstRound) {
  struct Guessing : fair::Fair {
    fair::Refunded refund(const fair::Released&, Step& step, const fair::Visit&) override {
      reverse(step, "ticket, try 1");
      return {};
    }
  };
  const auto story = [](Choreography& system, FakeProvider& provider) {
    auto service = std::make_unique<Guessing>();
    service->provider = fair::provider_of(provider);
    system.add(std::move(service)).when(make<fair::OrderTickets>("id: 'a'"));
  };
  EXPECT_THAT(quadrille::testing::explore_calls(story).violations,
              Contains(::testing::AllOf(HasSubstr("was not reversed, and its saga is CANCELLED"),
                                        EndsWith("try 1 of a' is declined"))));
}

TEST(CallExplorer, SaysWhyASagaIsStuckAndRefusesAStoryWithoutCalls) {
  struct Broken : fair::Fair {
    fair::Refunded refund(const fair::Released&, Step&, const fair::Visit&) override {
      throw Error(Disposition::park, "the account is closed");
    }
  };
  EXPECT_THAT(quadrille::testing::explore_calls(visit_fair<Broken>).violations,
              Contains(HasSubstr("the account is closed")));
  EXPECT_THAT(quadrille::testing::explore_calls([](Choreography&, FakeProvider&) {}).violations,
              Contains(HasSubstr("makes no call")));
}

TEST_F(OutsideCalls, AnAnsweredCallIsNotRepeatedWhileALaterOneIs) {
  unanswered_ = "receipt";
  order();
  world_.advance(2h);
  EXPECT_THAT(keys_["ticket, try 1 of a"], SizeIs(1));
  EXPECT_GT(keys_["receipt of a"].size(), 12U) << "an unknown call is not parked";
  EXPECT_THAT(keys_["receipt of a"], ::testing::Each(keys_["receipt of a"].at(0)));
  EXPECT_EQ(count("StepStuck"), 1U);
  ASSERT_THAT(unknown(), SizeIs(1));
  EXPECT_FALSE(settle("no:such:call", "1"));
  EXPECT_TRUE(settle(unknown().at(0).key(), "1"));
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(count("StepResumed"), 1U);
  EXPECT_EQ(store().begin()->audit().newest(1).at(0).act, "call:answered");
  EXPECT_THAT(unknown(), IsEmpty());
}

TEST_F(OutsideCalls, AStepThatRejectsWhatItHasReadAsksAgain) {
  int asked = 0;
  service_.instead_of_pay = [&](Step& step) {
    const int status = step.read("status", [&] { return ++asked; });
    if (status < 3) throw Error(Disposition::retry, "the provider is busy");
    if (status < 5) throw NotYet("the payment is pending");
  };
  order();
  world_.advance(2min);
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_EQ(asked, 5);
}

TEST_F(OutsideCalls, ARetryAfterARefusalRepeatsEarlierReads) {
  int logins = 0;
  service_.instead_of_pay = [&](Step& step) {
    const int token = step.read("login", [&] { return ++logins; });
    static_cast<void>(step.call(
        "receipt", [&](const std::string&) { return token > 1 ? true : throw NotYet("the token has expired"); },
        {.keeps_keys = std::chrono::hours(6)}));
  };
  order();
  world_.advance(1min);
  EXPECT_EQ(count("Paid"), 1U);
}

TEST_F(OutsideCalls, ACallWhoseStepAnEarlierReleaseHasCommittedHoldsNothingUp) {
  order();
  auto call = store().begin()->calls().of_saga(saga_, "Pay", "").at(0);
  call.status = {};
  call.stage = CallRecord::Stage::pending;
  static_cast<void>(store().start_call({call, true}));
  world_.advance(1h);
  EXPECT_EQ(count("Refunded"), 1U);
  EXPECT_EQ(provider_.balance(), 0);
}

TEST_F(OutsideCalls, AnAnsweredCallIsListedOnceNothingWillRecordIt) {
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "once");
    throw std::runtime_error("a bug after the call");
  };
  order();
  world_.advance(1h);
  EXPECT_THAT(unknown(), IsEmpty()) << "its message is parked";
  auto call = store().begin()->calls().of_saga(saga_, "Pay", "").at(0);
  call.job = "a timer that was cancelled";
  static_cast<void>(store().start_call({call, true}));
  EXPECT_THAT(unknown(), SizeIs(1));
}

TEST_F(OutsideCalls, ACallThatTheRetryLeavesOutWaitsForAnOperator) {
  unanswered_ = "once";
  bool first = true;
  service_.instead_of_pay = [&](Step& step) {
    if (std::exchange(first, false)) service_.ask(step, "charge", "once");
  };
  order();
  world_.advance(1min);
  EXPECT_EQ(count("Paid"), 0U);
  EXPECT_THAT(stuck().reason, HasSubstr("no longer makes it"));
  EXPECT_TRUE(settle(keys_["once of a"].at(0), std::nullopt));
  EXPECT_EQ(count("Paid"), 1U);
}

TEST_F(OutsideCalls, ACaughtUnknownStaysListedAlthoughItsStepIsCompensated) {
  unanswered_ = "risky";
  service_.instead_of_pay = [&](Step& step) { EXPECT_THROW(service_.ask(step, "charge", "risky", 5), Unknown); };
  order();
  EXPECT_THAT(unknown(), SizeIs(1));
  world_.advance(1h);
  EXPECT_EQ(count("Refunded"), 1U);
  ASSERT_THAT(unknown(), SizeIs(1));
  provider_.reverse("by hand", unknown().at(0).key());
  EXPECT_TRUE(settle(unknown().at(0).key(), std::nullopt));
  EXPECT_EQ(provider_.balance(), 0);
  EXPECT_THAT(unknown(), IsEmpty());
}

TEST_F(OutsideCalls, ARequestThatIsRepeatedAfterALostAnswerKeepsItsKey) {
  unanswered_ = "ticket";
  service_.instead_of_pay = [&](Step& step) {
    EXPECT_THROW(service_.ask(step, "charge", "ticket", 5), Unknown);
    unanswered_.clear();
    service_.ask(step, "charge", "ticket", 5);
  };
  order();
  EXPECT_EQ(provider_.balance(), 5);
}

TEST_F(OutsideCalls, APollIsAskedAgainAtAnyAgeUnlikeTheChargeBeforeIt) {
  bool is_captured = false;
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 5);
    if (!step.read("status", [&] { return is_captured; })) throw NotYet("pending");
  };
  order();
  world_.advance(72h);
  keys_.clear();
  is_captured = true;
  ASSERT_TRUE(acts().retry(stuck().message_id));
  world_.settle();
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_FALSE(keys_.contains("ticket of a"));
}

TEST(RestartOutsideABatch, PassesTheHandlersOfItsStep) {
  struct Service : fair::Fair {
    int caught = 0;
    int calls = 0;
    void give(const fair::Donate&, Step& step) override {
      try {
        step.call("thanks", [&](const std::string&) { ++calls; }, {.keeps_keys = std::chrono::hours(6)});
      } catch (const std::exception&) {
        ++caught;
      }
    }
  } service;
  quadrille::testing::Role role(service);
  quadrille::testing::World world(quadrille::testing::World::Settings{.tuning = {.trial_runs = 0}});
  world.add(role);
  world.command(make<fair::Donate>("id: 'a'"));
  EXPECT_EQ(service.calls, 1);
  EXPECT_EQ(service.caught, 0);
}

TEST_F(OutsideCalls, AResentCommandKeepsItsSagaAndItsGeneratedKey) {
  unanswered_ = "registration";
  EXPECT_EQ(send("Order", fair::OrderTickets(), "one").status, 503);
  EXPECT_EQ(send("Order", make<fair::OrderTickets>("seats: 1"), "one").status, 422);
  unanswered_.clear();
  EXPECT_EQ(send("Order", fair::OrderTickets(), "one").status, 201);
  const auto ordered = world_.recorded().at(0);
  const auto key = store().begin()->calls().of_saga(ordered.saga_id, "Order", "").at(0).key();
  EXPECT_THAT(keys_["registration of " + ordered.stream.key], ::testing::ElementsAre(key, key));
  EXPECT_THAT(store().begin()->deadlines().armed(ordered.saga_id, 9), SizeIs(1)) << "only Expire";
}

TEST_F(OutsideCalls, ATimerWaitsForACommandWhoseClientHasGivenUp) {
  order();
  unanswered_ = "deposit";
  const auto confirm = make<fair::ConfirmVisit>("id: 'a' comes: true");
  EXPECT_EQ(send("Confirm", confirm, "yes").status, 503);
  EXPECT_EQ(send("Confirm", make<fair::ConfirmVisit>("id: 'a'"), "no").status, 503);
  world_.advance(2h);
  EXPECT_EQ(count("Expired"), 0U);
  EXPECT_EQ(count("StepStuck"), 1U);
  unanswered_.clear();
  world_.advance(2h);
  EXPECT_EQ(count("Confirmed"), 1U);
  EXPECT_EQ(count("StepResumed"), 1U);
  EXPECT_EQ(count("Expired"), 0U);
  EXPECT_TRUE(send("Confirm", confirm, "yes").headers.contains("Idempotency-Replayed"));
}

TEST_F(OutsideCalls, DismissingTheCallOfACommandEndsTheCommand) {
  order();
  unanswered_ = "deposit";
  EXPECT_EQ(send("Confirm", make<fair::ConfirmVisit>("id: 'a' comes: true"), "yes").status, 503);
  world_.advance(1min);
  EXPECT_TRUE(settle(keys_["deposit of a"].at(0), std::nullopt));
  world_.advance(1h);
  EXPECT_EQ(count("Refunded"), 1U);
  EXPECT_THAT(store().begin()->deadlines().armed(saga_, 9), IsEmpty());
}

TEST_F(OutsideCalls, ACommandWithoutAnEventTakesEffectOnce) {
  for (int time = 0; time < 3; ++time)
    EXPECT_EQ(send("Give", make<fair::Donate>("id: 'a' cents: 100"), "gift").status, 200);
  EXPECT_EQ(store().begin()->quantities().find("donations").value_or(Quantities::Quantity{}).total, 100);
}

TEST_F(OutsideCalls, RequestsAndAnswersAreBoundedAndExpireAfterTheSaga) {
  service_.instead_of_pay = [](Step& step) {
    static_cast<void>(step.call("receipt" + std::string(5000, 'x'), [](const std::string&) { return true; },
                                {.keeps_keys = std::chrono::hours(6)}));
  };
  order();
  const auto stored = [&] {
    store().maintain();
    return store().begin()->calls().of_saga(saga_, "Pay", "").at(0);
  };
  const auto key = stored().key();
  world_.advance(6 * 24h);
  EXPECT_THAT(stored().request, SizeIs(1024));
  EXPECT_EQ(stored().answer, "1");
  world_.advance(2 * 24h);
  EXPECT_EQ(stored().request, "");
  EXPECT_EQ(stored().answer, std::nullopt);
  EXPECT_EQ(stored().key(), key);
}

}  // namespace
}  // namespace patterns
