// The tracker's tables in a real PostgreSQL: folding, listing, counting, forgetting.
#include "local_servers/embedded/probe.hpp"
#include "postgres/session.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "support/shop_traffic.hpp"
#include "support/temporary_database.hpp"
#include "tracker/projection/projection.hpp"
#include "tracker/store/actions.hpp"
#include "tracker/store/list.hpp"
#include "tracker/store/schema.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace quadrille::tracker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class TrackerTables : public ::testing::Test {
 protected:
  TrackerTables() : settings_{.url = database_.owner_url(), .application_name = "tracker"}, pool_(settings_) {
    for (const auto* participant : {"order", "payment", "inventory", "shipping"})
      EXPECT_TRUE(choreographies_.learn(support::shop_registration(participant)));
    tables_ = std::make_unique<Tables>(settings_, prepare(pool_));
  }
  /// Everything said since the last call, in one batch.
  [[nodiscard]] bool fold(Projection& projection) {
    std::vector<Recorded> batch;
    for (; told_ < traffic_.events.size(); ++told_) batch.push_back({traffic_.events[told_], told_ + 1});
    return projection.take(batch, {told_, "now"}, now());
  }
  [[nodiscard]] TimePoint now() const {
    return TimePoint(std::chrono::hours(1)) + std::chrono::seconds(traffic_.events.size());
  }
  [[nodiscard]] std::vector<std::string> ids(const Filter& filter) {
    std::vector<std::string> found;
    for (const auto& row : list(tables_->pool(), filter).rows)
      found.push_back(nlohmann::json::parse(row)["saga_id"].get<std::string>());
    return found;
  }
  [[nodiscard]] std::vector<std::string> everything() { return list(tables_->pool(), {.limit = 1000}).rows; }

  support::TemporaryDatabase database_;
  const postgres::PostgresSettings settings_;
  postgres::Pool pool_;
  Choreographies choreographies_;
  std::unique_ptr<Tables> tables_;
  support::ShopTraffic traffic_;
  std::size_t told_ = 0;
};

/// The same numbers, counted from the tables.
void expect_counted(const Census& census, Tables& tables) {
  Census fresh;
  fresh.count(tables.pool());
  const auto without_zeros = [](auto counts) {
    std::erase_if(counts.by_state, [](const auto& entry) { return entry.second == 0; });
    std::erase_if(counts.stuck, [](const auto& entry) { return entry.second == 0; });
    std::erase_if(counts.waiting, [](const auto& entry) { return entry.second == 0; });
    return std::tuple(counts.by_state, counts.stuck, counts.waiting, counts.passed);
  };
  EXPECT_EQ(without_zeros(census.counts()), without_zeros(fresh.counts()));
}

TEST_F(TrackerTables, ASagaBehindTheParkedMessageOfAnotherShowsThatMessage) {
  Projection projection(*tables_, choreographies_, nullptr);
  traffic_.say("order", "OrderPlaced", -1, "ahead");
  const auto parked = traffic_.events.back();
  traffic_.say("order", "OrderPlaced", -1, "behind");
  traffic_.events.back().stream = parked.stream;
  traffic_.events.back().version = 2;
  const auto row_after = [&](auto said, std::uint64_t version) {
    said.set_participant("payment");
    said.set_message_id(parked.id);
    traffic_.events.push_back({.id = "supervision-" + std::to_string(version),
                               .type = std::string(said.GetTypeName()),
                               .source = "payment",
                               .stream = {"supervision", "payment-" + parked.id},
                               .version = version,
                               .saga_id = "ahead",
                               .recorded_at = now(),
                               .payload = said.SerializeAsString()});
    EXPECT_TRUE(fold(projection));
    static_cast<void>(projection.sweep(now()));
    for (const auto& text : everything())
      if (auto row = nlohmann::json::parse(text); row["saga_id"] == "behind") return row;
    return nlohmann::json();
  };
  ASSERT_TRUE(fold(projection));
  auto row = row_after(v1::StepStuck(), 1);
  ASSERT_EQ(row["state"], "STUCK");
  EXPECT_EQ(row["stuck"][0]["message_id"], parked.id);
  EXPECT_EQ(row["stuck"][0]["behind"], "ahead");
  EXPECT_EQ(row_after(v1::StepResumed(), 2)["state"], "RUNNING");
}

TEST_F(TrackerTables, OneBatchOrManyOrTwiceTheListIsTheSame) {
  Census census;
  Projection projection(*tables_, choreographies_, &census);
  for (int i = 0; i < 20; ++i) {
    const auto saga = "s" + std::to_string(i);
    if (i % 3 == 0) {
      traffic_.checkout(saga);
    } else {
      const int placed = traffic_.say("order", "OrderPlaced", -1, saga);
      ASSERT_TRUE(fold(projection));
      traffic_.say("payment", i % 3 == 1 ? "PaymentAuthorized" : "PaymentDeclined", placed, saga);
    }
    ASSERT_TRUE(fold(projection));
  }
  const auto first = everything();
  EXPECT_EQ(first.size(), 20U);
  expect_counted(census, *tables_);

  told_ = 0;  // all again, as after a stream that was made anew
  ASSERT_TRUE(fold(projection));
  EXPECT_EQ(everything(), first);
  expect_counted(census, *tables_);

  const auto served = tables_->generation();
  tables_ = std::make_unique<Tables>(settings_, add_generation(pool_));
  Projection anew(*tables_, choreographies_, nullptr);
  told_ = 0;
  ASSERT_TRUE(fold(anew));
  EXPECT_EQ(everything(), first) << "a rebuild ends in the same list";
  serve_generation(pool_, tables_->generation());
  EXPECT_EQ(prepare(pool_), tables_->generation());
  drop_generation(pool_, served);
  EXPECT_THAT(generations(pool_), ElementsAre(tables_->generation()));
  EXPECT_NE(served, tables_->generation());
  EXPECT_EQ(everything(), first);
}

TEST_F(TrackerTables, ASecondWriterIsTurnedAwayAndGoesOnFromTheTables) {
  Projection one(*tables_, choreographies_, nullptr);
  Projection other(*tables_, choreographies_, nullptr);
  traffic_.say("order", "OrderPlaced", -1, "a");
  ASSERT_TRUE(fold(one));
  const int placed = traffic_.say("order", "OrderPlaced", -1, "b");
  const auto before = told_;
  EXPECT_FALSE(fold(other));
  EXPECT_THAT(ids({}), ElementsAre("a"));
  EXPECT_EQ(other.position(), one.position());
  told_ = before;
  traffic_.say("payment", "PaymentAuthorized", placed, "b");
  EXPECT_TRUE(fold(other));
  EXPECT_THAT(ids({}), ElementsAre("a", "b"));
}

TEST_F(TrackerTables, ListsByStateStepKeyAgeAndCause) {
  Census census;
  Projection projection(*tables_, choreographies_, &census);
  traffic_.checkout("done-1");
  const int placed = traffic_.say("order", "OrderPlaced", -1, "open-1");
  traffic_.say("payment", "PaymentAuthorized", placed, "open-1");
  traffic_.say("order", "OrderPlaced", -1, "open-2");
  ASSERT_TRUE(fold(projection));
  EXPECT_THAT(ids({}), ElementsAre("done-1", "open-1", "open-2")) << "the oldest first";
  EXPECT_THAT(ids({.newest_first = true}), ElementsAre("open-2", "open-1", "done-1"));
  EXPECT_THAT(ids({.states = {State::running}}), ElementsAre("open-1", "open-2"));
  EXPECT_THAT(ids({.states = {State::completed}, .sagas = {"checkout"}}), ElementsAre("done-1"));
  EXPECT_THAT(ids({.sagas = {"nothing"}}), IsEmpty());
  EXPECT_THAT(ids({.steps = {"payment.Authorize"}}), ElementsAre("open-2"));
  EXPECT_THAT(ids({.keys = {"open"}}), ElementsAre("open-1", "open-2"));
  EXPECT_THAT(ids({.keys = {"%"}}), IsEmpty()) << "a sign of LIKE is a sign like any other";
  EXPECT_THAT(ids({.ids = {"done"}}), ElementsAre("done-1"));
  EXPECT_THAT(ids({.keys = {"'; DROP TABLE saga; --"}}), IsEmpty());
  EXPECT_THAT(ids({.started_before = traffic_.events[8].recorded_at}), ElementsAre("done-1", "open-1"));
  EXPECT_EQ(count(tables_->pool(), {.states = {State::running}}, 100), 2U);
  EXPECT_EQ(count(tables_->pool(), {}, 2), 2U) << "counted no further than asked for";

  // A day later both are past their deadline.
  const auto late = now() + std::chrono::hours(25);
  EXPECT_FALSE(projection.sweep(late));
  EXPECT_THAT(ids({.states = {State::stuck}}), ElementsAre("open-1", "open-2"));
  EXPECT_THAT(ids({.reason_classes = {ReasonClass::technical}}), ElementsAre("open-1", "open-2"));
  EXPECT_THAT(ids({.reason_classes = {ReasonClass::business}}), IsEmpty());
  EXPECT_THAT(ids({.errors = {"deadline"}}), ElementsAre("open-1", "open-2"));
  expect_counted(census, *tables_);
  EXPECT_EQ(census.counts().stuck.at({"checkout", "technical"}), 2);
}

TEST_F(TrackerTables, SeveralValuesOfAFilterMeanAnyOfThem) {
  Projection projection(*tables_, choreographies_, nullptr);
  traffic_.checkout("a-1");
  traffic_.say("payment", "PaymentAuthorized", traffic_.say("order", "OrderPlaced", -1, "b-1"), "b-1");
  traffic_.say("order", "OrderPlaced", -1, "b-10");
  ASSERT_TRUE(fold(projection));
  EXPECT_THAT(ids({.keys = {"a-", "b-10"}}), ElementsAre("a-1", "b-10"));
  EXPECT_THAT(ids({.ids = {"a-", "b-10"}}), ElementsAre("a-1", "b-10"));
  EXPECT_THAT(ids({.exact = {"a-", "b-1"}}), ElementsAre("b-1"));
  EXPECT_THAT(ids({.sagas = {"other", "checkout"}, .keys = {"a"}}), ElementsAre("a-1"));
  const Filter waiting{.steps = {"payment.Authorize", "inventory.Reserve"}};
  EXPECT_THAT(ids(waiting), ElementsAre("b-1", "b-10"));
  EXPECT_EQ(count(tables_->pool(), waiting, 100), 2U);
  EXPECT_FALSE(projection.sweep(now() + std::chrono::hours(25)));
  EXPECT_THAT(ids({.reason_classes = {ReasonClass::business, ReasonClass::technical}, .errors = {"volcano", "deadline"}}),
              ElementsAre("b-1", "b-10"));
}

TEST_F(TrackerTables, ASearchListsEachSagaOnceInTheOrderOfItsStart) {
  Projection projection(*tables_, choreographies_, nullptr);
  const auto place = [&](const std::string& id, std::vector<FieldValue> values) {
    traffic_.say("order", "OrderPlaced", -1, id);
    const Recorded placed{traffic_.events.back(), ++told_, std::move(values)};
    EXPECT_TRUE(projection.take({&placed, 1}, {told_, "now"}, now()));
  };
  place("z", {{"account", "ada"}, {"account", "bob"}, {"payee", "ada"}});
  place("adam", {});
  place("y", {{"account", "bob"}, {"payee", "eve"}});
  place("ada", {{"account", "ada"}});
  place("x", {{"payee", "ada"}});
  const auto one_by_one = [&](Filter filter) {
    filter.limit = 1;
    std::string found;
    for (bool has_more = true; has_more; has_more = !filter.after.empty()) {
      for (const auto& id : ids(filter)) found += id + " ";
      filter.after = list(tables_->pool(), filter).next;
    }
    return found + std::to_string(count(tables_->pool(), filter, 100));
  };
  EXPECT_EQ(one_by_one({.fields = {{"account", {"bob", "ada", "bob"}}}}), "z y ada 3");
  EXPECT_EQ(one_by_one({.fields = {{"account", {"bob"}}}, .newest_first = true}), "y z 2");
  EXPECT_EQ(one_by_one({.fields = {{"account", {"bob"}}, {"payee", {"eve"}}}}), "y 1");
  EXPECT_EQ(one_by_one({.states = {State::completed}, .fields = {{"account", {"bob"}}}}), "0");
  EXPECT_EQ(one_by_one({.searches = {"ada"}, .searched_fields = {"account", "payee"}}), "z adam ada x 4");
  EXPECT_EQ(one_by_one({.searches = {"ada"}, .searched_fields = {"account"}, .fields = {{"payee", {"ada"}}}}), "z 1");
}

TEST_F(TrackerTables, AnErasureRemovesSearchableValuesAndTheReasonsOfActions) {
  Projection projection(*tables_, choreographies_, nullptr);
  traffic_.checkout("hers");
  ASSERT_TRUE(fold(projection));
  const Filter by_account{.fields = {{"account", {"ada"}}}};
  EXPECT_THAT(ids(by_account), IsEmpty());
  const auto take = [&](const Recorded& recorded) { EXPECT_TRUE(projection.take({&recorded, 1}, {++told_, "now"}, now())); };
  const Recorded marked{traffic_.events.front(), 1, {{"account", "ada"}}};
  take(marked);  // as a rebuild does, once the contract marks the field
  EXPECT_THAT(ids(by_account), ElementsAre("hers"));
  EXPECT_THAT(ids({.searches = {"ada"}, .searched_fields = {"account"}}), ElementsAre("hers"));

  const auto act = [&](const std::string& name, const std::string& why) {
    quadrille::v1::ActTaken action;
    action.set_act(name);
    action.set_why(why);
    take({{.id = name,
           .type = std::string(action.GetTypeName()),
           .source = "order",
           .stream = {"supervision", "order-hers"},
           .version = told_,
           .saga_id = "hers",
           .recorded_at = now(),
           .payload = action.SerializeAsString()},
          told_});
  };
  const auto actions = [&] { return list_actions(tables_->pool(), {}).rows; };
  act("cancel", "Ada Lovelace has called");
  EXPECT_THAT(actions(), ElementsAre(::testing::HasSubstr("Lovelace")));
  act("erase:customer_id=7", "ticket 41");
  take(marked);
  EXPECT_THAT(ids(by_account), IsEmpty());
  EXPECT_THAT(everything(), ElementsAre(::testing::Not(::testing::HasSubstr("account"))));
  EXPECT_EQ(tables_->load({"hers"}).at("hers").trail.pack().find("account"), std::string::npos);
  EXPECT_THAT(actions(), ElementsAre(::testing::HasSubstr("(erased)"), ::testing::HasSubstr("ticket 41")));
  const auto first = list_actions(tables_->pool(), {.limit = 1});
  EXPECT_THAT(list_actions(tables_->pool(), {.after = first.next}).rows, ElementsAre(actions().back()));
  projection.forget(now() + std::chrono::hours(1));
  EXPECT_THAT(actions(), IsEmpty());
}

TEST_F(TrackerTables, PagesHoldEverySagaOnceEitherWay) {
  Projection projection(*tables_, choreographies_, nullptr);
  std::vector<std::string> all;
  for (int i = 0; i < 57; ++i) {
    const auto saga = "s" + std::to_string(100 + i);
    all.push_back(saga);
    traffic_.say("order", "OrderPlaced", -1, saga);
    if (i % 2 == 0) traffic_.events.back().recorded_at = TimePoint(std::chrono::hours(1));  // ties
  }
  ASSERT_TRUE(fold(projection));
  for (const bool newest : {false, true})
    for (const auto& steps : std::vector<std::vector<std::string>>{{}, {"payment.Authorize"}, {"payment.Authorize", "x"}}) {
      std::vector<std::string> seen;
      Filter filter{.steps = steps, .limit = 10, .newest_first = newest};
      do {
        const auto page = list(tables_->pool(), filter);
        for (const auto& row : page.rows) seen.push_back(nlohmann::json::parse(row)["saga_id"].get<std::string>());
        filter.after = page.next;
      } while (!filter.after.empty());
      EXPECT_THAT(seen, ::testing::UnorderedElementsAreArray(all)) << steps.size() << newest;
    }
  EXPECT_THROW(static_cast<void>(list(tables_->pool(), {.after = "no cursor"})), Error);
}

TEST_F(TrackerTables, ForgetsOnlyWhatIsOver) {
  Census census;
  Projection projection(*tables_, choreographies_, &census);
  traffic_.checkout("over");
  traffic_.say("order", "OrderPlaced", -1, "open");
  ASSERT_TRUE(fold(projection));
  projection.forget(traffic_.events.front().recorded_at);
  EXPECT_EQ(everything().size(), 2U);
  projection.forget(now() + std::chrono::hours(1));
  EXPECT_THAT(ids({}), ElementsAre("open"));
  EXPECT_TRUE(tables_->load({"over"}).empty());
  expect_counted(census, *tables_);
}

TEST_F(TrackerTables, JudgesSagasInFlightAgainWhenContractsChange) {
  Choreographies none;
  Projection projection(*tables_, none, nullptr);
  traffic_.say("order", "OrderPlaced", -1, "early");
  ASSERT_TRUE(fold(projection));
  EXPECT_THAT(ids({.sagas = {"checkout"}}), IsEmpty()) << "no contract is known yet";
  none = choreographies_;
  projection.contracts_changed();
  while (projection.judge_again(now())) {
  }
  EXPECT_THAT(ids({.sagas = {"checkout"}}), ElementsAre("early"));
  EXPECT_THAT(ids({.steps = {"payment.Authorize"}}), ElementsAre("early"));
}

TEST_F(TrackerTables, JudgesSagasInFlightAgainAfterAStartForContractsMayHaveComeJustBeforeTheEnd) {
  Choreographies nothing_known;
  {
    Projection ended(*tables_, nothing_known, nullptr);
    traffic_.say("order", "OrderPlaced", -1, "early");
    ASSERT_TRUE(fold(ended));
  }
  ASSERT_THAT(ids({.sagas = {"checkout"}}), IsEmpty());
  Projection begun(*tables_, choreographies_, nullptr);
  while (begun.judge_again(now())) {
  }
  EXPECT_THAT(ids({.sagas = {"checkout"}}), ElementsAre("early"));
}

TEST_F(TrackerTables, HostileTextsAreTexts) {
  Projection projection(*tables_, choreographies_, nullptr);
  const std::string hostile = "a'\"\\{},<script>\xF0\x9F\x98\x80 NULL";
  traffic_.say("order", "OrderPlaced", -1, hostile);
  ASSERT_TRUE(fold(projection));
  EXPECT_THAT(ids({.keys = {hostile}}), ElementsAre(hostile));
  EXPECT_EQ(tables_->load({hostile}).size(), 1U);
  traffic_.say("payment", "PaymentAuthorized", 0, hostile);
  ASSERT_TRUE(fold(projection));
  // Bytes that are no text come from elsewhere, never from our participants; they must not stop the tracker.
  traffic_.say("order", "OrderPlaced", -1, std::string("broken\xFF\xFE") + '\0' + "id");
  EXPECT_TRUE(fold(projection));
  EXPECT_EQ(everything().size(), 1U);
}

TEST_F(TrackerTables, AndThoseOfAParticipantAllHaveAReplicaIdentity) {
  const auto without_identity = [this] {
    postgres::Session session(pool_);
    return session
        .run_once(
            "SELECT coalesce(string_agg(oid::regclass::text, ' '), '') FROM pg_class c WHERE relkind = 'r' AND "
            "relnamespace::regnamespace::text ~ '^(quadrille|tracker)' AND relreplident <> 'f' AND NOT EXISTS (SELECT "
            "FROM pg_index WHERE indrelid = c.oid AND (indisreplident OR indisprimary AND c.relreplident = 'd'))",
            {})
        .text(0, 0);
  };
  EXPECT_EQ(without_identity(), "");
  postgres::Session older(pool_);
  older.run_once("SELECT FROM quadrille.events", {});  // the database has a participant's tables too
  older.run_once("ALTER TABLE tracker_1.position REPLICA IDENTITY DEFAULT", {});
  older.commit();
  ASSERT_EQ(without_identity(), "tracker_1.\"position\"");
  EXPECT_EQ(prepare(pool_), 1);
  EXPECT_EQ(without_identity(), "");
}

TEST_F(TrackerTables, NeitherAStartNorADropWaitsForABackup) {
  const auto unused = add_generation(pool_);
  {
    postgres::Session backup(pool_);
    backup.run_once("LOCK tracker.generation, tracker.contract, tracker_1.position, tracker_1.passed, " +
                        schema_of(unused) + ".saga IN ACCESS SHARE MODE",
                    {});
    EXPECT_EQ(prepare(pool_), 1);
    EXPECT_FALSE(drop_generation(pool_, unused));
    backup.commit();
  }
  EXPECT_TRUE(embedded::await([&] { return drop_generation(pool_, unused); }, std::chrono::seconds(60)));
  EXPECT_THAT(generations(pool_), ElementsAre(1));
}

}  // namespace
}  // namespace quadrille::tracker
