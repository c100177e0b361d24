// Reruns of steps with SQL, from the recorded rows and on a scratch database.
#include "postgres/postgres_store.hpp"
#include "support/temporary_database.hpp"
#include "unit/rerun/scripted_bazaar.hpp"

namespace bazaar::scripted {
namespace {

/// A query lets its step refuse if it finds no row.
Action sql(const std::string& statement) {
  return [statement](Step& step) { return !step.sql(statement, {}).empty() || !statement.starts_with("SELECT"); };
}

class RerunOfSql : public ScriptedBazaar {
 protected:
  RerunOfSql() {
    alter("CREATE TABLE vans AS SELECT 2 AS n, NULL::text AS driver");
    alter("CREATE TABLE depots (n int PRIMARY KEY)");
    alter("CREATE TABLE trips (n int UNIQUE, depot int REFERENCES depots)");
    alter("GRANT ALL ON vans, depots, trips TO PUBLIC");
    tables_ = connect(database_.service_url());
  }

  static std::unique_ptr<quadrille::Store> connect(const std::string& url) {
    quadrille::postgres::PostgresSettings settings;
    settings.url = url;
    settings.application_name = "test";
    settings.connections = 4;  // a recording holds one for each participant
    return quadrille::postgres::connect(settings);
  }

  void alter(const std::string& statement) {
    const auto transaction = owner_->begin();
    static_cast<void>(transaction->sql(statement, {}));
    transaction->commit();
  }

  std::string in_memory(const Case& one) { return outline(in_memory_.run(one)); }
  std::string on_scratch(const Case& one) { return outline(on_scratch_.run(one)); }

  const std::string vans_ = "SELECT * FROM vans";
  const std::string big_vans_ = "SELECT * FROM vans WHERE n > 1";
  const std::string trips_ = "SELECT n FROM trips";
  const std::string trip_1_ = "INSERT INTO trips VALUES (1)";
  const std::string trip_2_ = "INSERT INTO trips VALUES (2)";
  const std::string no_rows_ =
      " | unchecked a query without recorded rows; --store postgres runs it on a scratch database";
  const std::string may_be_rejected_ =
      " | unchecked whether a constraint rejects a write; --store postgres runs it on a scratch database";
  quadrille::support::TemporaryDatabase database_;
  const std::unique_ptr<quadrille::Store> owner_ = connect(database_.owner_url());
  quadrille::rerun::Rerunner in_memory_{shipping_};
  /// Neither a recording nor a rerun commits, so they can share the database.
  quadrille::rerun::Rerunner on_scratch_{shipping_, {}, [this] { return connect(database_.service_url()); }};
};

std::string instead(const std::string& before, const std::string& now) {
  return " | - sql(" + before + ") | + sql(" + now + ")";
}

std::string needs_rows(const std::string& query) { return " | needs the rows of `" + query + "`"; }

TEST_F(RerunOfSql, DoesNotAssumeThatAConstraintAcceptsAWriteAfterAChange) {
  const auto emptied = sql("DELETE FROM trips");
  const auto without_delete = record_ship({sql(trip_1_), emptied, sql(trip_1_)}, {sql(trip_1_), sql(trip_1_)});
  EXPECT_THAT(in_memory(without_delete), ::testing::HasSubstr(may_be_rejected_));
  EXPECT_THAT(on_scratch(without_delete), ::testing::HasSubstr("Shipped -> an error"));
  EXPECT_THAT(in_memory(record_ship({sql(trip_1_)}, {sql(trip_2_)})), ::testing::HasSubstr(may_be_rejected_));
  EXPECT_EQ(in_memory(record_ship({sql(trip_1_)}, {sql(trip_1_)})), "Ship same: Shipped -> Shipped");

  alter(trip_1_);
  const auto duplicate = record_ship({sql(trip_1_)}, {sql("INSERT INTO trips (n) VALUES (1)")});
  alter("DELETE FROM trips");
  EXPECT_THAT(on_scratch(duplicate), ::testing::HasSubstr("because the scratch database has other rows"));
}

TEST_F(RerunOfSql, AnswersAChangedQueryOnlyFromADatabaseThatHasTheRecordedRows) {
  const std::string stopped =
      "Ship not checked: Shipped -> could not be checked" + instead(vans_, big_vans_) + needs_rows(big_vans_);
  const auto one = record_ship({sql(vans_)}, {sql(big_vans_)});
  EXPECT_EQ(in_memory(one), stopped + no_rows_);
  EXPECT_EQ(on_scratch(one), "Ship different: Shipped -> Shipped" + instead(vans_, big_vans_));

  const std::string guess = "`; the scratch database has answered, and it has only the rows of the migrations";
  EXPECT_EQ(on_scratch(record_ship({}, {sql(vans_)})),
            "Ship different: Shipped -> Shipped | + sql(" + vans_ + ") | unchecked the rows of `" + vans_ + guess);
  EXPECT_EQ(
      on_scratch(record_ship({sql(vans_), refusal}, {sql(trips_)})),
      "Ship different: Refused -> Refused" + instead(vans_, trips_) + " | unchecked the rows of `" + trips_ + guess);

  shipping_.on_ship = {sql(vans_)};
  auto redacted = one;
  record_of(redacted, "Ship").mutable_effect(0)->add_redacted_argument(1);
  EXPECT_THAT(on_scratch_.run(one).run().at(0).unlike_scratch(), ::testing::IsEmpty());
  EXPECT_THAT(on_scratch_.run(redacted).run().at(0).unlike_scratch(), ::testing::ElementsAre(vans_));

  alter("UPDATE vans SET driver = ''");
  shipping_.on_ship = {sql(big_vans_)};
  EXPECT_EQ(on_scratch(one),
            stopped +
                " | unchecked a query, because the scratch database lacks rows that the recorded statements "
                "saw; add them to a copy of the migrations, and pass it with --migrations");
  shipping_.on_ship = {sql(vans_)};
  EXPECT_EQ(on_scratch(one), "Ship same: Shipped -> Shipped | unchecked whether a migration changes the result of `" +
                                 vans_ +
                                 "`; the scratch database answers differently, and the recorded result is used");
  EXPECT_THAT(on_scratch_.run(one).run().at(0).unlike_scratch(), ::testing::ElementsAre(vans_));
}

TEST_F(RerunOfSql, AsksAgainAfterAWriteThatHasChanged) {
  const std::string shipped = "Ship different: Shipped -> Shipped";
  auto one = record_ship({sql(trip_1_), sql(trips_)}, {sql(trip_1_), sql(trips_)});
  EXPECT_EQ(in_memory(one), "Ship same: Shipped -> Shipped");
  EXPECT_EQ(on_scratch(one), "Ship same: Shipped -> Shipped");
  shipping_.on_ship = {sql(trip_2_), sql(trips_)};
  EXPECT_EQ(in_memory(one), "Ship different: Shipped -> could not be checked" + instead(trip_1_, trip_2_) +
                                needs_rows(trips_) + no_rows_ + may_be_rejected_);
  EXPECT_EQ(on_scratch(one), shipped + instead(trip_1_, trip_2_));
  shipping_.on_ship = {sql(trips_)};
  EXPECT_EQ(
      on_scratch(one),
      R"(Ship different: Shipped -> Refused | - Shipped {"id":"1"} | + Refused {"id":"1","reason":"out of stock"})"
      " | - sql(" +
          trip_1_ + ")");

  one = record_ship({sql(trip_1_), sql(vans_)}, {sql(trip_2_), sql(vans_)});
  EXPECT_EQ(in_memory(one), shipped + instead(trip_1_, trip_2_) +
                                " | unchecked whether a changed write affects a later query on another table" +
                                may_be_rejected_);
  EXPECT_EQ(on_scratch(one), shipped + instead(trip_1_, trip_2_));

  // The write of an earlier step counts too.
  payment_.on_charge = {sql(trip_1_)};
  payment_.on_refund = {sql(trips_)};
  one = record_ship({refusal}, {});
  quadrille::rerun::Rerunner pay(payment_);
  EXPECT_EQ(outline(pay.run(one)), "Charge same: Charged -> Charged\nRefund same: Refunded -> Refunded");
  payment_.on_charge = {};
  EXPECT_EQ(outline(pay.run(one)), "Charge different: Charged -> Charged | - sql(" + trip_1_ +
                                       ")\nRefund not checked: Refunded -> could not be checked" + needs_rows(trips_) +
                                       no_rows_);
}

TEST_F(RerunOfSql, RepeatsARecordedErrorAndNoticesAMigration) {
  const auto verdict_on_scratch = [&](const Case& one) {
    return on_scratch(one).substr(0, on_scratch(one).find(" | "));
  };
  std::string violated;
  const Action duplicate = [&](Step& step) {
    try {
      return sql(trip_1_)(step);
    } catch (const quadrille::SqlError& error) {
      violated = error.sqlstate() + " " + error.constraint();
      throw;
    }
  };
  auto one = record_ship({sql(trip_1_), duplicate}, {sql(trip_1_), duplicate});
  violated.clear();
  EXPECT_EQ(verdict_on_scratch(one), "Ship same: an error -> an error");
  EXPECT_EQ(violated, "23505 trips_n_key");
  EXPECT_THAT(on_scratch_.run(one).run().at(0).unlike_scratch(), ::testing::IsEmpty());

  const Script weights{sql("SELECT weight FROM vans")};
  one = record_ship(weights, weights);
  EXPECT_THAT(on_scratch(one), ::testing::Not(::testing::HasSubstr("unchecked")));
  alter("ALTER TABLE vans ADD weight int");
  EXPECT_EQ(verdict_on_scratch(one), "Ship same: an error -> an error");
  EXPECT_THAT(on_scratch(one),
              ::testing::HasSubstr("unchecked whether a migration changes the result of `SELECT weight"));

  one = record_ship({sql(trip_1_)}, {sql(trip_1_)});
  alter("ALTER TABLE trips ADD miles int NOT NULL");
  EXPECT_EQ(verdict_on_scratch(one), "Ship new error: Shipped -> an error");
}

TEST_F(RerunOfSql, DoesNotBlameAStepForARowThatTheScratchDatabaseLacks) {
  const std::string from_depot = "INSERT INTO trips VALUES (1, 7)";
  alter("INSERT INTO depots VALUES (7)");
  const auto one = record_ship({sql(from_depot)}, {sql(from_depot)});
  const auto without = record_ship({}, {sql(from_depot)});
  alter("DELETE FROM depots");
  const std::string missed =
      " | unchecked SQL on the scratch database, which has refused or missed a statement of this saga";
  EXPECT_EQ(on_scratch(one), "Ship same: Shipped -> Shipped" + missed +
                                 " | unchecked whether a migration changes the result of `" + from_depot +
                                 "`; the scratch database answers differently, and the recorded result is used");
  EXPECT_EQ(on_scratch(without), "Ship different: Shipped -> could not be checked | + sql(" + from_depot +
                                     ") | needs a row that `" + from_depot + "` refers to");
}

TEST_F(RerunOfSql, RunsNoStatementOfACaseFileAsASuperuser) {
  alter("CREATE SEQUENCE runs");
  auto one = record_ship({sql(vans_)}, {});
  record_of(one, "Ship").mutable_effect(0)->set_argument(0, "SELECT nextval('runs')");
  ASSERT_EQ(owner_->begin()->sql("SHOW is_superuser", {}).at(0).at(0), "on");
  const auto report =
      quadrille::rerun::Rerunner(shipping_, {}, [&] { return connect(database_.owner_url()); }).run(one);
  EXPECT_THAT(report.run().at(0).unlike_scratch(), ::testing::ElementsAre("SELECT nextval('runs')"));
  EXPECT_EQ(owner_->begin()->sql("SELECT is_called FROM runs", {}).at(0).at(0), "f");
}

}  // namespace
}  // namespace bazaar::scripted
