// Which sagas a changed one makes unknown through an aggregate, a counted resource or a table.
#include "replay/cases/sharing.hpp"
#include "unit/rerun/parsed.hpp"

#include <gmock/gmock.h>

namespace quadrille::cases {
namespace {

using casefile::v1::Case;
using casefile::v1::Report;
using ::testing::ElementsAre;

/// A run at this second. `now` is the run in the play, if the saga is played. Both have the text of their messages.
struct SharingRun {
  int second = 0;
  std::string recorded;
  std::optional<std::string> now{};
  std::string participant = "shop";
};

contract::Model shop_model(bool is_shared) {
  contract::Model model;
  auto& event = model.events["Debited"];
  event.context = "shop";
  event.shared = is_shared;
  return model;
}

SharingSaga sharing_order(const std::string& key, const std::vector<SharingRun>& runs,
                          const contract::Model& model = shop_model(false)) {
  SagaRerun rerun{parsed<Case>("header { saga_id: '" + key + "' }"), {{0, parsed<Report>("participant: 'shop'")}}};
  auto play = parsed<Report>("participant: 'shop'");
  for (const auto& run : runs) {
    const auto second = std::to_string(run.second);
    const auto index = std::to_string(rerun.saga.header().step_record_size());
    *rerun.saga.mutable_header()->add_step_record() = parsed<control::v1::StepRecord>(
        "participant: '" + run.participant + "' step: 'Sell' time_us: " + second + "000000 " + run.recorded);
    if (!run.now) continue;
    *play.add_run() =
        parsed<casefile::v1::Run>("step_record: " + index + " at { seconds: " + second + " } " + *run.now);
    // A run that differs has the time of its events, which is its end.
    const auto took = std::chrono::microseconds(rerun.saga.header().step_record().rbegin()->duration_us());
    rerun.differs_from = std::min(rerun.differs_from, TimePoint(std::chrono::seconds(run.second) + took));
    rerun.course = Course{{}, {{0, play}}};
  }
  return {key, footprint_of(rerun, model)};
}

std::string taken(int amount, int is_granted, const std::string& more = "") {
  return "effect { function: 'add' argument: ['stock', '-" + std::to_string(amount) +
         "'] number: " + std::to_string(is_granted) + " " + more + " } ";
}

std::string statement(const std::string& text) { return "effect { function: 'sql' argument: '" + text + "' } "; }

std::string unknown_keys(const std::vector<SharingSaga>& sagas) {
  const auto doubts = doubts_from_sharing(sagas);
  std::string keys;
  for (std::size_t i = 0; i < sagas.size(); ++i) keys += doubts[i].empty() ? "" : sagas[i].key;
  return keys;
}

TEST(SharedResource, AffectsOnlyTheLaterTakesThatItCanTurn) {
  const auto with = [](const std::string& now) {
    return unknown_keys({sharing_order("a", {{1, taken(1, 0)}}), sharing_order("b", {{2, taken(2, 1), now}}),
                         sharing_order("c", {{3, taken(1, 1)}})});
  };
  EXPECT_EQ(with(taken(2, 1)), "");
  EXPECT_EQ(with(taken(1, 1)), "");
  EXPECT_EQ(with(taken(3, 1)), "c");
}

TEST(SharedResource, IsChangedByATakeThatIsNowUndone) {
  EXPECT_EQ(unknown_keys({sharing_order("a", {{1, taken(1, 1), taken(1, 1, "is_undone: true")}}),
                          sharing_order("b", {{2, taken(1, 0)}})}),
            "b");
}

TEST(SharedResource, AffectsAStepThatHasBegunEarlierAndEndedLater) {
  EXPECT_EQ(unknown_keys({sharing_order("slow", {{1, "duration_us: 3000000 " + taken(1, 0)}}),
                          sharing_order("a", {{2, taken(1, 1), ""}})}),
            "slow");
}

TEST(UnknownSaga, MayChangeAnythingThatIsShared) {
  const std::string gifts = "effect { function: 'add' argument: ['gifts', '-1'] number: 1 } ";
  const std::vector sagas{sharing_order("early", {{1, gifts}}),
                          sharing_order("a", {{2, taken(2, 1), taken(1, 1)}}),
                          sharing_order("b", {{3, taken(1, 0) + "key: 'b'"}}),
                          sharing_order("c", {{4, gifts}}),
                          sharing_order("d", {{5, statement("SELECT 1 FROM notes"), {}, "mail"}}),
                          sharing_order("e", {{6, "key: 'ada'"}}, shop_model(true)),
                          sharing_order("b again", {{7, "key: 'b'"}}),
                          sharing_order("alone", {{8, "key: 'alone'"}})};
  const auto uses = [](const std::string& what) {
    return "it uses " + what + " after the course of saga b has become unknown";
  };
  EXPECT_THAT(
      doubts_from_sharing(sagas),
      ElementsAre("", "", "saga a now changes the resource stock of shop differently, and this one depends on that",
                  uses("the resource gifts of shop"), uses("the tables of mail"), uses("an aggregate of shop"),
                  uses("an aggregate of shop"), ""));
}

TEST(UnknownSaga, IsAffectedByTheSagasThatItHasMadeUnknown) {
  std::vector sagas{sharing_order("a", {{5, taken(1, 1)}}),
                    sharing_order("b", {{3, statement("SELECT 1 FROM notes")}})};
  sagas[0].unknown_from = TimePoint(std::chrono::seconds(1));
  EXPECT_EQ(unknown_keys(sagas), "ab");
  sagas.pop_back();
  EXPECT_EQ(unknown_keys(sagas), "");
}

TEST(SharedTables, AreOneSubjectBecauseOfViewsTriggersAndConstraints) {
  const auto with = [](const std::string& omitted, const std::string& later) {
    return unknown_keys(
        {sharing_order("a", {{1, statement(omitted), ""}}), sharing_order("b", {{2, statement(later)}})});
  };
  EXPECT_EQ(with("DELETE FROM notes", "SELECT n FROM view_of_notes"), "b");
  EXPECT_EQ(with("INSERT INTO coupons VALUES (1)", "INSERT INTO coupons VALUES (2)"), "b");
  EXPECT_EQ(with("SELECT reserve(1)", "SELECT n FROM notes"), "b");
  EXPECT_EQ(with("SELECT n FROM notes", "DELETE FROM notes"), "");
}

TEST(SharedTables, IncludeThatOfTheBalances) {
  EXPECT_EQ(unknown_keys({sharing_order("a", {{1, taken(1, 1), ""}}),
                          sharing_order("b", {{2, statement("SELECT total FROM quadrille.quantities")}})}),
            "b");
}

TEST(SharedTables, HaveRowsOfEarlierSagasThatANewStatementHasNotSeen) {
  const auto with = [](const std::string& earlier) {
    return unknown_keys(
        {sharing_order("a", {{1, statement(earlier)}}),
         sharing_order("b", {{2, statement("SELECT 1 FROM stock"), statement("SELECT 2 FROM stock")}})});
  };
  EXPECT_EQ(with("UPDATE stock SET n = 0"), "b");
  EXPECT_EQ(with("SELECT 1 FROM stock"), "");
}

TEST(SharedTables, OfAReadModelAffectNoSaga) {
  contract::Model model;
  model.participants.emplace_back().name = "shop";
  const auto insert = statement("INSERT INTO sales VALUES (1)");
  EXPECT_EQ(unknown_keys({sharing_order("a", {{1, insert, ""}}, model), sharing_order("b", {{2, insert}}, model)}), "");
}

/// The first step of order `a` has lost its call of eight seconds, so its take at second 19 may come from second 10 on.
TEST(ChangedTiming, RacesWithTheSagasThatItMayOvertake) {
  const auto with = [](int second, const std::string& other) {
    const std::string slow_call = "duration_us: 8000000 effect { function: 'outside' argument: 'risk' }";
    const auto take = "key: 'ada' " + taken(1, 1);
    return unknown_keys(
        {sharing_order("a", {{10, slow_call, ""}, {19, take, take}}), sharing_order("b", {{second, other}})});
  };
  EXPECT_EQ(with(9, taken(1, 0)), "");
  EXPECT_EQ(with(12, taken(1, 0)), "ab");
  EXPECT_EQ(with(20, taken(1, 0)), "ab") << "a changed step may also take a little longer";
  EXPECT_EQ(with(22, taken(1, 0)), "");
  EXPECT_EQ(with(12, taken(1, 1)), "") << "both takes are granted in either order";
  EXPECT_EQ(with(12, "key: 'ada'"), "ab");
}

TEST(ChangedTiming, FollowsFromStatementsAndFromEachNewCall) {
  const auto with = [](const std::string& before, const std::string& now, int second) {
    return unknown_keys({sharing_order("a", {{10, before + taken(1, 1), now + taken(1, 1)}}),
                         sharing_order("b", {{second, taken(1, 0)}})});
  };
  const std::string call = "effect { function: 'outside' argument: 'risk' } ";
  EXPECT_EQ(with("duration_us: 8000000 " + statement("SELECT 1 FROM slow_report"), "", 12), "ab");
  EXPECT_EQ(with("", call, 16), "");
  EXPECT_EQ(with("", call + call + call, 16), "ab");
}

}  // namespace
}  // namespace quadrille::cases
