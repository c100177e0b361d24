// The explorer on a saga whose participants keep tables.
#include "install/recipes/journey.hpp"
#include "quadrille/testing/database.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "support/places.hpp"
#include "testing/saga_explorer.hpp"

#include <gmock/gmock.h>

namespace journey {
namespace {

using namespace quadrille::testing;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class ExploredTables : public ::testing::Test {
 protected:
  template <class Rooms = Hotel>
  void begin(Choreography& system, FakeProvider& provider) {
    system.add<Agency>()
        .add<Rooms>()
        .add(std::make_unique<Payment>(provider))
        .template add<Manager>()
        .template add<Airline>();
    system.tables("hotel", hotel_.store()).tables("airline", airline_.store());
    system.sql("airline", "INSERT INTO seats VALUES ('oslo', 3)");
    system.when(message<BookTrip>("id: '1' city: 'oslo'"));
  }

  /// Explores one trip, and returns the failure.
  template <class Rooms = Hotel>
  std::string failure_of(const ExploreOptions& options) try {
    explore_saga(
        [&](Choreography& system, FakeProvider& provider) {
          begin<Rooms>(system, provider);
          system.when(message<Decision>("id: '1' approve: true"));
        },
        options);
    return {};
  } catch (const std::runtime_error& error) {
    return error.what();
  }

  const std::filesystem::path migrations_ = quadrille::root() / "tests/install/recipes/journey";
  Database hotel_{migrations_ / "hotel"};
  Database airline_{migrations_ / "airline"};
};

TEST_F(ExploredTables, RightSagaPassesAndEachRunStartsAfresh) {
  EXPECT_EQ(failure_of({.depth = 1, .tables = {"rooms", "bookings", "seats"}}), "");
  EXPECT_EQ(hotel_.sql("SELECT free FROM rooms"), std::vector<quadrille::Step::Row>{{"5"}});
  EXPECT_TRUE(airline_.sql("SELECT FROM seats").empty());
}

TEST_F(ExploredTables, EmptyCompensationIsReportedWithTableAndRows) {
  struct Forgetful : Hotel {
    RoomCancelled cancel(const CancelRoom&, Step&) override { return {}; }
  };
  EXPECT_THAT(
      failure_of<Forgetful>({.depth = 1, .tables = {"rooms", "bookings"}}),
      AllOf(
          HasSubstr(
              R"((1) is cancelled, but has changed free by -1 in the row {"city":"oslo"} of the table rooms of hotel)"),
          HasSubstr(R"(has added the row {"city":"oslo","trip":"1"} to the table bookings of hotel)"),
          HasSubstr("FAULT")));
}

TEST_F(ExploredTables, ChangedTextAndRemovedRowAreReportedUnlessExempt) {
  struct Careless : Hotel {
    RoomCancelled cancel(const CancelRoom& room, Step& step) override {
      step.query("UPDATE rooms SET state = 'closed', version = version + 1");
      step.query("DELETE FROM bookings");
      return Hotel::cancel(room, step);
    }
  };
  hotel_.sql("INSERT INTO bookings VALUES ('0', 'rome')");
  EXPECT_THAT(failure_of<Careless>({.may_change = {"rooms.version"}, .tables = {"rooms", "bookings"}}),
              AllOf(HasSubstr(R"(has changed state from "open" to "closed")"), Not(HasSubstr("version")),
                    Not(HasSubstr("free")), HasSubstr(R"(has removed the row {"city":"rome","trip":"0"})")));
}

TEST_F(ExploredTables, ChangesOfOtherSagasAndOfTheStoryAreNotBlamed) {
  const auto story = [&](Choreography& system, FakeProvider& provider) {
    begin(system, provider);
    system.sql("hotel", "UPDATE rooms SET free = free + 10");
    const auto second = system.when(message<BookTrip>("id: '2' city: 'oslo'"));
    system.expect_state(system.when(message<Decision>("id: '1' approve: false")), SagaState::cancelled);
    system.when(message<Decision>("id: '2' approve: true"));
    system.expect_state(second, SagaState::completed);
  };
  EXPECT_TRUE(explore_saga(story, {.depth = 0, .tables = {"rooms", "bookings", "seats"}}).is_complete);
}

TEST_F(ExploredTables, MistakesInTheSetUpAreNamed) {
  EXPECT_THAT(failure_of({.tables = {"room"}}), HasSubstr("names 'room', but that is no table of airline or hotel"));
  EXPECT_THAT(failure_of({.tables = {"rooms; DROP TABLE rooms"}}), Not(::testing::IsEmpty()));
  hotel_.sql("CREATE TABLE guests (name text)");
  EXPECT_THAT(failure_of({.tables = {"guests"}}), HasSubstr("GRANT SELECT ON TABLE guests"));
  const auto with_own_database = [&](Choreography& system) {
    Database database(migrations_ / "hotel");
    system.add<Hotel>().tables("hotel", database.store());
  };
  EXPECT_THAT([&] { explore_saga(with_own_database); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("create it once, before explore_saga")));
}

TEST_F(ExploredTables, OrchestratorDoesNotResendEveryHourOfALongFault) {
  int most = 0;
  const auto count_refunds = [&](Choreography& system) {
    most = std::max(most, system.count<RefundCard>());
    return true;
  };
  EXPECT_EQ(failure_of({.invariant = count_refunds, .depth = 1}), "");
  EXPECT_THAT(most, AllOf(::testing::Gt(5), ::testing::Lt(40))) << "a charge stays parked for more than a week";
}

TEST_F(ExploredTables, BudgetEndsTheSearchAtTheSameRunAndReportsTheRest) {
  const auto story = [&](Choreography& system, FakeProvider& provider) { begin(system, provider); };
  const auto report_of = [&](const ExploreBudget& budget) {
    ::testing::internal::CaptureStderr();
    std::string failure;
    try {
      EXPECT_FALSE(explore_within(budget, story, {}).is_complete);
    } catch (const std::runtime_error& error) {
      failure = std::string("fails: ") + error.what();
    }
    return ::testing::internal::GetCapturedStderr() + failure;
  };
  const auto report = report_of(ExploreBudget(0, 600));
  EXPECT_THAT(report,
              AllOf(HasSubstr("now at depth 1"), HasSubstr("% of the budget"), HasSubstr("fails: "),
                    ::testing::ContainsRegex("Depth 0 of 3 is complete, and at least [0-9]+ stories are left")));
  EXPECT_EQ(report_of(ExploreBudget(0, 600)), report);
  EXPECT_THAT(report_of(ExploreBudget(0, 1)), HasSubstr("after 1 runs"));
  EXPECT_THAT(report_of(ExploreBudget(3, 1)), AllOf(HasSubstr("after 3 runs"), ::testing::Not(HasSubstr("fails: "))));
}

TEST_F(ExploredTables, BudgetEndsARunThatGoesOnAndOn) {
  const auto story = [&, runs = 0](Choreography& system, FakeProvider& provider) mutable {
    begin(system, provider);
    if (++runs == 1) return;
    for (int id = 2; id < 1000; ++id) system.when(message<BookTrip>("id: '" + std::to_string(id) + "'"));
    ADD_FAILURE() << "the run was not ended";
  };
  EXPECT_THAT([&] { explore_within(ExploreBudget(0, 600), story, {}); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("after 1 runs")));
}

}  // namespace
}  // namespace journey
