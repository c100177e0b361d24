// The saga option `cancel`, and the reason of an operator's cancellation.
#include "core/scope.hpp"
#include "pending.hpp"
#include "runtime/commands/cancellation.hpp"
#include "runtime/control/acts.hpp"
#include "testing/world.hpp"

namespace pending::cancels {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Participants in a World, which unlike a Choreography shows the events' fields.
struct Cancel : ::testing::Test {
  template <class... Participants>
  void start(std::unique_ptr<Participants>... added) {
    (participants.push_back(std::move(added)), ...);
    for (const auto& participant : participants) world.add(*roles.emplace_back(std::make_unique<Role>(*participant)));
    world.settle();
  }
  void start_shop() {
    start(std::make_unique<steps::Order>(), std::make_unique<Payment>(effects), std::make_unique<Shipping>(),
          std::make_unique<steps::Labels>());
  }
  void start_trips() {
    start(std::make_unique<pending_orchestrated::steps::Trip>(), std::make_unique<Deposits>(effects),
          std::make_unique<Bank>());
  }

  /// 200 if the command is accepted.
  template <class Command>
  int send(const std::string& fields) try {
    saga = world.command(message<Command>(fields));
    world.settle();
    return 200;
  } catch (const World::Refused& refused) {
    return refused.status;
  }

  template <class Event>
  std::vector<Event> recorded() {
    std::vector<Event> events;
    for (const auto& event : world.recorded())
      if (event.type == Event::descriptor()->full_name()) {
        EXPECT_TRUE(events.emplace_back().ParseFromString(event.payload));
      }
    return events;
  }
  template <class Event>
  std::vector<std::string> reasons() {
    std::vector<std::string> texts;
    for (const auto& event : recorded<Event>()) texts.emplace_back(event.reason());
    return texts;
  }

  quadrille::runtime::Acts operator_of(const std::string& participant) {
    auto& actor = world.actor(participant);
    return {actor.store, world.clock(), {participant, actor.role.part.fingerprint()}, {"ada", "Zoë called, a=b"}};
  }

  Effects effects;
  std::vector<std::unique_ptr<quadrille::Participant>> participants;
  std::vector<std::unique_ptr<Role>> roles;
  World world;
  std::string saga;
};

TEST_F(Cancel, BringsItsReasonToTheEndOnce) {
  start_shop();
  EXPECT_EQ(send<CancelOrder>("id: '1'"), 404);
  send<Buy>("id: '1' cents: 300");
  EXPECT_EQ(send<CancelOrder>("id: '1' reason: '" + std::string(1001, 'x') + "'"), 422);
  for (const std::string reason : {"wrong size", "again"})
    EXPECT_EQ(send<CancelOrder>("id: '1' cents: 7 reason: '" + reason + "'"), 200);
  world.advance(1h);
  EXPECT_THAT(reasons<Cancelled>(), ElementsAre("wrong size"));
  ASSERT_EQ(recorded<Refused>().size(), 1U);
  EXPECT_EQ(recorded<Refused>().front().cents(), 300U) << "a client gives only the reason";
  EXPECT_EQ(world.state(saga), quadrille::history::State::cancelled);
}

TEST_F(Cancel, IsTooLateFromThePivotOn) {
  start_shop();
  send<Buy>("id: '1' cents: 100");
  EXPECT_EQ(send<CancelOrder>("id: '1'"), 410);
  send<Sign>("id: '1'");
  EXPECT_EQ(send<CancelOrder>("id: '1'"), 410);
  EXPECT_EQ(world.state(saga), quadrille::history::State::completed);
}

TEST_F(Cancel, ResponseTellsTheResultOnceItIsKnown) {
  start_shop();
  auto& order = world.actor("order");
  for (const auto& [cents, status] : {std::pair("300", 200), std::pair("100", 410)}) {
    const std::string key = cents;
    saga = world.command(message<Buy>("id: '" + key + "' cents: " + key));
    const auto accepted = quadrille::runtime::cancel_response({}, key, saga);
    const auto response = [&] {
      return quadrille::runtime::await_cancellation(order.role.part, *order.role.part.step("RequestCancel").declared,
                                                    order.store, accepted, 0s, [] { return false; });
    };
    EXPECT_EQ(response().status, 202);
    world.settle();
    send<CancelOrder>("id: '" + key + "'");
    EXPECT_EQ(response().status, status);
  }
}

TEST_F(Cancel, RacesThePivotInItsOwnAggregate) {
  start(std::make_unique<Desk>(), std::make_unique<pending_pivot::steps::Gate>());
  for (const std::string id : {"id: '1'", "id: '2'"}) send<pending_pivot::BookTicket>(id);
  send<pending_pivot::Notice>("charge_id: 'ch_1'");
  EXPECT_EQ(send<pending_pivot::CancelTicket>("id: '1'"), 410);
  for (int click = 0; click < 2; ++click) EXPECT_EQ(send<pending_pivot::CancelTicket>("id: '2'"), 200);
  world.advance(1h);
  EXPECT_THAT(reasons<pending_pivot::Declined>(), ElementsAre("cancelled on request"));
}

TEST_F(Cancel, TurnsAnOrchestratorRoundUntilItCommandsThePivot) {
  namespace trips = pending_orchestrated;
  start_trips();
  send<trips::BookTrip>("id: '1'");
  for (int click = 0; click < 2; ++click) EXPECT_EQ(send<trips::CancelTrip>("id: '1' reason: 'ill'"), 200);
  EXPECT_EQ(world.state(saga), quadrille::history::State::cancelled);
  EXPECT_THAT(reasons<trips::TripCancelled>(), ElementsAre("ill"));
  EXPECT_THAT(effects, ElementsAre("withdraw"));
  send<trips::BookTrip>("id: '2'");
  send<trips::Notice>("id: '2'");
  EXPECT_EQ(send<trips::CancelTrip>("id: '2'"), 410);
  send<trips::Statement>("id: '2'");
  EXPECT_EQ(world.state(saga), quadrille::history::State::completed);
}

TEST_F(Cancel, ByAnOperatorKeepsTheirNoteFromTheClient) {
  start_shop();
  send<Buy>("id: '1' cents: 300");
  ASSERT_TRUE(operator_of("order").fire_timer(saga, "Expire"));
  send<Buy>("id: '2' cents: 300");
  world.advance(1h);
  EXPECT_THAT(reasons<Cancelled>(), ElementsAre("cancelled by an operator", "timed out"));
}

TEST_F(Cancel, OfAnOrchestratorByAnOperatorKeepsTheirNoteFromTheClient) {
  start_trips();
  send<pending_orchestrated::BookTrip>("id: '1'");
  ASSERT_TRUE(operator_of("trip").give_up(saga, "TimeOut"));
  world.advance(1min);
  EXPECT_THAT(reasons<pending_orchestrated::TripCancelled>(), ElementsAre("cancelled by an operator"));
}

TEST(OperatorReason, IsCutBetweenCharactersAndCannotComeFromACaller) {
  std::string reason;
  for (int i = 0; i < 500; ++i) reason += "ë";
  quadrille::Scope scope;
  scope.set_operator_reason(reason);
  const auto trace = scope.into("");
  EXPECT_EQ(quadrille::Scope::of(trace).operator_reason(), reason.substr(0, 80));
  EXPECT_EQ(quadrille::Scope::of(quadrille::Scope().into(trace)).operator_reason(), "");
}

TEST(CancelledSaga, BeginsNoStepOfAParticipantThatKnows) {
  Effects effects;
  Choreography system;
  add_shop(system, effects);
  system.delay<Charged>(10s).delay<Refused>(1min);
  const auto saga = system.when(message<Buy>("id: '1' cents: 100"));
  system.when(message<CancelOrder>("id: '1' reason: 'too slow'"));
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.count<Packed>(), 0);
  EXPECT_THAT(effects, ElementsAre("refund ch_1: too slow"));
}

}  // namespace
}  // namespace pending::cancels
