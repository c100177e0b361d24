// Timers, waits and gathers of sagas whose course is decided by more than one participant.
#include "checker/check.hpp"
#include "checker/load.hpp"
#include "checker/report.hpp"
#include "contract/timers.hpp"
#include "contract/waits.hpp"
#include "meal/meal.steps.hpp"
#include "parcel/parcel.steps.hpp"
#include "plan/plan.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "replay/conform/conformance.hpp"
#include "ride/ride.steps.hpp"
#include "runtime/control/acts.hpp"
#include "support/patterns/make.hpp"
#include "support/places.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

namespace patterns::later_rounds {
namespace {

using namespace std::chrono_literals;
using quadrille::Step;
using quadrille::testing::Choreography;
using quadrille::testing::SagaState;
using ::testing::HasSubstr;

struct Rides : ride::steps::Rides {
  AgainResult again(const ride::Miss&, Step& step) override {
    if (step.round().last) return ride::Dropped{};
    return ride::AskedAgain{};
  }
  ride::Matched match(const ride::Taken&, Step&) override { return {}; }
};

/// In the first round, a driver is near only the ride "near". Nobody is ever near the ride "remote".
struct Dispatch : ride::steps::Dispatch {
  OfferResult offer(const ride::Wanted& wanted, Step& step) override {
    if (step.key() == "remote" || (wanted.has_asked() && step.key() != "near")) return ride::NobodyNear{};
    return ride::Offered{};
  }
  ride::Taken take(const ride::TakeOffer&, Step&) override { return {}; }
};

struct Plans : plan::steps::Plans {
  plan::PeriodPaid note(const plan::Charged&, Step&) override { return {}; }
  RenewResult renew(const quadrille::v1::Timer&, Step& step) override {
    if (step.round().last) return plan::RanOut{};
    return plan::PeriodBegun{};
  }
  plan::Cancelled cancel(const plan::CancelPlan&, Step&) override { return {}; }
};

struct Cards : plan::steps::Cards {
  plan::Charged charge(const plan::PeriodBegun&, Step&) override { return {}; }
};

struct Counter : meal::steps::Counter {
  OrderResult order(const meal::OrderMeal& command, Step& step) override {
    std::vector<meal::Wanted> dishes;
    for (const auto& dish : command.dishes()) dishes.emplace_back().set_dish(dish);
    return {make<meal::Ordered>("order: '" + step.key() + "'"), dishes, std::vector<meal::Thirsty>(command.drinks())};
  }
  meal::Served serve(const meal::Dishes&, Step&) override { return {}; }
};

struct Kitchen : meal::steps::Kitchen {
  meal::Poured pour(const meal::Thirsty&, Step& step) override {
    return make<meal::Poured>("order: '" + step.key() + "'");
  }
  meal::Cooked cook(const meal::Wanted& wanted, Step& step) override {
    return make<meal::Cooked>("order: '" + (wanted.dish() == "typo" ? "another" : step.key()) + "'");
  }
};

std::string answer_to(Choreography& system, const google::protobuf::Message& command) {
  try {
    return system.when(command);
  } catch (const std::runtime_error& error) {
    return error.what();
  }
}

quadrille::contract::Model design(const std::string& name) {
  const auto folder = quadrille::root() / "tests/support/patterns";
  return quadrille::checker::Contracts({folder / name}, {folder}).reading().model;
}

TEST(TimerAfterAFailure, DoesNotForkALoop) {
  Choreography system;
  const auto saga = system.add<Rides>().add<Dispatch>().when(make<ride::AskRide>("id: 'far'"));
  system.advance(9h).expect_said(
      saga, {"rides.Asked", "dispatch.NobodyNear", "rides.AskedAgain", "dispatch.Offered", "dispatch.Lapsed",
             "rides.AskedAgain", "dispatch.Offered", "dispatch.Lapsed", "rides.Dropped"});
}

TEST(TimerAfterAFailure, DoesNotEndTheSagaAgainAfterTheLastRound) {
  Choreography system;
  const auto saga = system.add<Rides>().add<Dispatch>().when(make<ride::AskRide>("id: 'remote'"));
  EXPECT_EQ(std::ranges::count(system.advance(9h).said(saga), "rides.Dropped"), 1);
}

std::vector<std::string> codes(const quadrille::contract::Model& model) {
  std::vector<std::string> found;
  for (const auto& finding : quadrille::checker::check({model, {}}))
    if (finding.severity != quadrille::checker::Severity::note) found.push_back(finding.code);
  return found;
}

TEST(TimerAfterAFailure, IsMissedOnlyIfTheFailureMayBeIgnored) {
  auto model = design("ride");
  EXPECT_THAT(codes(model), ::testing::IsEmpty());
  model.participants.at(1).steps.at(1).outcomes.at(0).may_be_nothing = true;
  EXPECT_THAT(codes(model), ::testing::Contains("QDR110"));
}

TEST(TimerAfterAFailure, IsMissedIfTheSagaMayStopAtALaterEvent) {
  auto model = design("ride");
  auto& noted = model.events["ride.Noted"] = model.events.at("ride.AskedAgain");
  noted.name = "ride.Noted";
  noted.short_name = "Noted";
  noted.is_public = true;
  auto& outcome = model.participants.at(1).steps.at(1).outcomes.at(0);
  outcome.fields.emplace_back("noted");
  outcome.events.push_back(noted.name);
  EXPECT_THAT(codes(model), ::testing::Contains("QDR110"));
}

TEST(CancelInALoop, MakesTheRoundTheLastOne) {
  Rides rides;
  Dispatch dispatch;
  quadrille::testing::Role asking(rides);
  quadrille::testing::Role offering(dispatch);
  quadrille::testing::World world;
  world.add(asking);
  world.add(offering);
  const auto saga = world.command(make<ride::AskRide>("id: 'near'"));
  world.settle();
  quadrille::runtime::Acts acts(world.actor("dispatch").store, world.clock(), {"dispatch", ""}, {"ada", "a test"});
  ASSERT_TRUE(acts.fire_timer(saga, "Lapse", {{"offers", 3}}));
  world.settle();
  EXPECT_EQ(world.state(saga), quadrille::history::State::cancelled);
}

struct Sales : parcel::steps::Sales {
  parcel::Placed place(const parcel::PlaceOrder&, Step&) override { return {}; }
};

struct Accounts : parcel::steps::Accounts {
  parcel::Billed bill(const parcel::BillOrder&, Step&) override { return {}; }
};

struct Depot : parcel::steps::Depot {
  parcel::Shipped ship(const parcel::Ready&, Step&) override { return {}; }
};

TEST(TwoStarts, AreOneSagaInEitherOrder) {
  Choreography system;
  system.add<Sales>().add<Accounts>().add<Depot>();
  const auto first = system.when(make<parcel::PlaceOrder>("id: '1'"));
  const auto second = system.when(make<parcel::BillOrder>("id: '2'"));
  system.expect_state(first, SagaState::running);
  EXPECT_EQ(system.when(make<parcel::BillOrder>("id: '1'")), first);
  system.expect_state(first, SagaState::completed);
  system.expect_state(second, SagaState::running);
  EXPECT_EQ(system.when(make<parcel::PlaceOrder>("id: '2'")), second);
  system.expect_state(second, SagaState::completed);
}

TEST(TwoStarts, AreAcceptedOnlyIfEachNamesTheKey) {
  auto model = design("parcel");
  EXPECT_THAT(codes(model), ::testing::IsEmpty());
  model.participants.at(0).steps.at(0).key.clear();
  EXPECT_THAT(codes(model), ::testing::ElementsAre("QDR113"));
}

TEST(TimerAfterAFailure, IsNotArmedIfItsParticipantSurelyGoesOn) {
  auto model = design("ride");
  auto& steps = model.participants.at(0).steps;
  const auto armed = [&] {
    return !quadrille::contract::ends_wait(model, steps.at(2), steps.at(0), model.events.at("ride.NobodyNear"));
  };
  EXPECT_FALSE(armed()) << "another participant decides on the next round";
  model.events.at("ride.NobodyNear").is_public = true;
  EXPECT_TRUE(armed()) << "it may have no consumer";
  auto again = *model.participants.at(1).find_step("Again");
  again.participant = steps.at(0).participant;
  again.service = steps.at(0).service;
  steps.push_back(again);
  EXPECT_FALSE(armed());
  steps.back().outcomes.at(0).may_be_nothing = true;
  EXPECT_TRUE(armed()) << "the step may ignore the failure";
  steps.back() = again;
  steps.at(1).continues.emplace_back("ride.NobodyNear");
  EXPECT_TRUE(armed()) << "the failure opens the wait as well";
}

TEST(WaitInALaterRound, IsPausedWhileAnotherParticipantDecidesOnTheNextRound) {
  Choreography system;
  system.add<Rides>().add<Dispatch>().delay<ride::AskedAgain>(10min);
  const auto saga = system.when(make<ride::AskRide>("id: 'near'"));
  const auto take = make<ride::TakeOffer>("id: 'near'");
  EXPECT_THAT(answer_to(system.advance(61min), take), HasSubstr("No saga waits"));
  EXPECT_EQ(answer_to(system.advance(20min), take), saga);
}

TEST(WaitInALaterRound, StaysPausedIfAnotherParticipantEndsTheLoop) {
  Choreography system;
  const auto saga = system.add<Rides>().add<Dispatch>().when(make<ride::AskRide>("id: 'near'"));
  const auto said = system.advance(9h).said(saga);
  EXPECT_EQ(said.back(), "rides.Dropped");
  EXPECT_THAT(answer_to(system, make<ride::TakeOffer>("id: 'near'")), HasSubstr("No saga waits"));
  EXPECT_EQ(system.said(saga), said);
}

TEST(WaitInALaterRound, IsOpenWhileAFurtherTimerThatTheCommandSettlesIsArmed) {
  const auto cancel = make<plan::CancelPlan>();
  for (const auto later : {30min, 90min, 150min, 300min}) {
    Choreography system;
    const auto saga = system.add<Plans>().add<Cards>().when(make<plan::Subscribe>());
    const bool in_time = later < 4h;
    EXPECT_THAT(answer_to(system.advance(later), cancel), HasSubstr(in_time ? saga : "ended with RanOut"));
    system.advance(9h).expect_state(saga, in_time ? SagaState::cancelled : SagaState::completed);
  }
  Choreography system;
  system.add<Plans>().add<Cards>().away("cards").when(make<plan::Subscribe>());
  EXPECT_THAT(answer_to(system.advance(61min), cancel), HasSubstr("No saga waits")) << "a charge is under way";
}

TEST(WaitThatCannotOpen, IsForeclosedByTheFailureOfAStepThatRunsOnce) {
  auto model = design("ride");
  auto& dispatch = model.participants.at(0);
  const auto foreclosed_by = [&] {
    return quadrille::contract::wait_rules(model, dispatch, dispatch.steps.at(1)).foreclosed_by;
  };
  EXPECT_THAT(foreclosed_by(), ::testing::IsEmpty()) << "another round can open it";
  dispatch.steps.at(0).triggers = {"ride.Asked"};
  EXPECT_THAT(foreclosed_by(), ::testing::ElementsAre("ride.NobodyNear"));
  model.events.at("ride.AskedAgain").roles = model.events.at("ride.Asked").roles;
  dispatch.steps.at(0).triggers.emplace_back("ride.AskedAgain");
  EXPECT_THAT(foreclosed_by(), ::testing::IsEmpty()) << "the second start can open it";
}

TEST(WaitThatCannotOpen, IsForeclosedOnlyByTheCompensationOfAStepThatRunsOnce) {
  auto model = design("ride");
  auto& dispatch = model.participants.at(0);
  auto& offer = dispatch.steps.at(0);
  const auto is_foreclosed = [&] {
    return quadrille::contract::wait_rules(model, dispatch, dispatch.steps.at(1)).foreclosed_by.contains("ride.Lapsed");
  };
  dispatch.steps.at(2).kind = quadrille::v1::COMPENSATION;
  offer.triggers = {"ride.Asked"};
  EXPECT_FALSE(is_foreclosed()) << "it undoes another step";
  offer.compensated_by = "Lapse";
  EXPECT_TRUE(is_foreclosed());
  offer.triggers = {"ride.AskedAgain"};
  EXPECT_FALSE(is_foreclosed()) << "another participant may ask for a new try";
}

TEST(TwoKindsOfItems, AreGatheredByOneJoin) {
  Choreography system;
  const auto saga = system.add<Counter>().add<Kitchen>().delay<meal::Poured>(10s).when(
      make<meal::OrderMeal>("id: '1' dishes: ['soup'] drinks: 2"));
  system.expect_state(saga, SagaState::running);
  system.advance(1min).expect_state(saga, SagaState::completed);
  EXPECT_EQ(std::ranges::count(system.said(saga), "counter.Served"), 1);
  system.expect_state(system.when(make<meal::OrderMeal>("id: '2'")), SagaState::completed);
}

TEST(GatherKey, AResultUnderAnotherKeyIsParked) {
  Choreography system;
  system.add<Counter>().add<Kitchen>();
  system.expect_state(system.when(make<meal::OrderMeal>("id: '1' dishes: ['soup', 'pie']")), SagaState::completed);
  system.expect_state(system.when(make<meal::OrderMeal>("id: '2' dishes: ['soup', 'typo']")), SagaState::stuck);
  EXPECT_THAT(system.stuck("counter"), ::testing::ElementsAre(HasSubstr("this event has 'another'")));
}

TEST(ObserverOfAnEnd, DoesNotCountTowardsTheLongestWay) {
  auto model = design("plan");
  const quadrille::checker::Graph graph(model);
  const auto views = quadrille::checker::sagas(graph);
  quadrille::conform::Conformance conformance(graph, views, {});
  int count = 0;
  const auto emit = [&](const std::string& source, const std::string& type) {
    const auto cause = count == 0 ? "" : std::to_string(count);
    conformance.take({.id = std::to_string(++count),
                      .type = "plan." + type,
                      .source = source,
                      .saga_id = "s",
                      .causation_id = cause});
  };
  emit("plans", "TrialBegun");
  for (int period = 0; period < 3; ++period) {
    emit("plans", "PeriodBegun");
    emit("cards", "Charged");
    emit("plans", "PeriodPaid");
  }
  emit("plans", "RanOut");
  emit("mails", "Mailed");
  for (const auto& finding : conformance.finish({}).findings)
    EXPECT_THAT(finding.code, ::testing::AnyOf("QDR201", "QDR203")) << finding.message;  // these events have no subject
}

TEST(OrchestratedGroup, IsAcceptedBeforeThePivot) {
  const auto folder = quadrille::root() / "tests/support/patterns";
  for (const auto& finding :
       quadrille::checker::check(quadrille::checker::Contracts({folder / "tour"}, {folder}).reading()))
    EXPECT_EQ(finding.severity, quadrille::checker::Severity::note) << finding.message;
}

}  // namespace
}  // namespace patterns::later_rounds
