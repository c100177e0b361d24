// The SQL of steps in their own transactions.
#include "core/sql_shape.hpp"
#include "postgres/postgres_store.hpp"
#include "support/patterns/make.hpp"
#include "system/patterns/real_calls.hpp"

#include <random>

namespace patterns {
namespace {

using ::testing::HasSubstr;
using ::testing::ThrowsMessage;

struct CouponKiosk : kiosk::Kiosk {
  ChargeResult charge(const kiosk::Opened& sale, Step& step) override {
    if (sale.id().ends_with('0')) step.query("SELECT act_as($1)", sale.id());
    step.query("INSERT INTO changes VALUES ($1)", sale.id());
    try {
      step.query("INSERT INTO coupons VALUES ($1)", sale.item());
    } catch (const quadrille::SqlError& error) {
      if (error.constraint() != "used_once") throw;
      step.keep_changes();
      return kiosk::Declined{};
    }
    return kiosk::Charged{};
  }
  ShipResult ship(const kiosk::Charged&, Step&) override { return kiosk::SoldOut{}; }
};

class SqlOfSteps : public PatternSystem {
 protected:
  void SetUp() override {
    prepare({"kiosk"});
    sql("kiosk", R"(
      CREATE TABLE coupons (code text CONSTRAINT used_once UNIQUE DEFERRABLE);
      CREATE TABLE changes (id text, who text DEFAULT current_setting('app.who', true), checked_by text);
      CREATE FUNCTION act_as(text) RETURNS text LANGUAGE sql AS $$ SELECT set_config('app.who', $1, true) $$;
      CREATE FUNCTION sign() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN UPDATE changes SET checked_by = current_setting('app.who', true) WHERE id = NEW.id; RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER sign AFTER INSERT ON changes INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION sign();
      GRANT ALL ON coupons, changes TO PUBLIC;
      DO $$ BEGIN EXECUTE format('GRANT TEMP ON DATABASE %I TO PUBLIC', current_database()); END $$)");
    store_of_kiosk_ = postgres::connect({.url = system_->service_url("kiosk")});
    transaction_ = store_of_kiosk_->begin();
  }
  std::string in_step(const std::string& statement) {
    const auto rows = transaction_->step_sql().query(statement, {}, {});
    return rows.empty() ? "" : rows.front().front().value_or("");
  }
  std::string rows_of(const std::string& table) {
    return store_of_kiosk_->begin()->sql("SELECT count(*) FROM " + table, {}).at(0).at(0).value_or("");
  }

  std::unique_ptr<Store> store_of_kiosk_;
  std::unique_ptr<Transaction> transaction_;
};

TEST_F(SqlOfSteps, EachSagaHasItsOwnSettingsAndErrors) {
  CouponKiosk service;
  Runtime runtime(service, {{"nats-url", system_->nats_url("kiosk")}, {"database-url", system_->service_url("kiosk")}});
  runtime.start();
  in_step("LOCK changes");  // the sales queue up, and then share transactions
  for (int i = 0; i < 200; ++i) {
    const auto id = std::to_string(i);
    runtime.submit("Open", make<kiosk::OpenSale>("id: '" + id + "' item: '" + (i % 40 == 0 ? "used" : id) + "'"), id);
    if (i % 25 != 24) continue;
    transaction_ = store_of_kiosk_->begin();
    if (i < 175) in_step("LOCK changes");
  }
  ASSERT_TRUE(eventually([&] { return rows_of("changes") == "200"; }));
  EXPECT_EQ(rows_of("quadrille.events WHERE type = 'kiosk.Declined'"), "4");
  EXPECT_EQ(rows_of("changes WHERE who = id AND checked_by = id"), "20");
  EXPECT_EQ(rows_of("changes WHERE who <> '' OR checked_by <> ''"), "20");
}

TEST_F(SqlOfSteps, IsUndoneBeforeARefusalOnlyIfTheStepAsks) {
  struct Refusing : CouponKiosk {
    ChargeResult charge(const kiosk::Opened& sale, Step& step) override {
      step.undo_sql();  // nothing to undo yet
      static_cast<void>(step.add("fees", 1));
      if (sale.item() == "block") step.query("BEGIN");
      step.query("INSERT INTO changes VALUES ($1)", sale.item());
      static_cast<void>(step.add("fees", 10));
      if (!step.take("pens", 1)) throw Error(Disposition::park, "no pens");
      step.query("INSERT INTO changes VALUES ($1)", sale.item());
      if (sale.item() != "keep") step.undo_sql();
      step.query("INSERT INTO changes VALUES ('after')");
      step.keep_changes();
      return kiosk::Declined{};
    }
  } service;
  supply("kiosk", "('pens', 100)");
  Runtime runtime(service, {{"nats-url", system_->nats_url("kiosk")}, {"database-url", system_->service_url("kiosk")}});
  runtime.start();
  for (int i = 0; i < 30; ++i) {
    const std::string item = std::array{"keep", "undo", "block"}.at(i % 3);
    const auto id = std::to_string(i);
    runtime.submit("Open", make<kiosk::OpenSale>("id: '" + id + "' item: '" + item + "'"), id);
  }
  ASSERT_TRUE(records("kiosk", "Declined", 30));
  EXPECT_EQ(rows_of("changes WHERE id = 'keep'"), "20");
  EXPECT_EQ(rows_of("changes WHERE id <> 'keep'"), "30");
  EXPECT_EQ(total("kiosk", "fees"), 30 * 11);
  EXPECT_EQ(total("kiosk", "pens"), 100);
}

TEST_F(SqlOfSteps, ParksARefusalThatDoesNotSayWhetherItsRowsStay) {
  struct Refusing : CouponKiosk {
    ChargeResult charge(const kiosk::Opened& sale, Step& step) override {
      if (sale.item() == "reads") step.query<int>("SELECT count(*) FROM changes");
      if (sale.item() == "finds nothing") step.query<std::string>("DELETE FROM changes WHERE id = '' RETURNING id");
      if (sale.item() == "by a function") step.query<int>("SELECT add_change()");
      if (sale.item().starts_with("writes")) step.query("INSERT INTO changes VALUES ($1)", sale.item());
      if (sale.item().ends_with("undoes")) step.give("fees", 1), step.undo_changes();
      if (sale.item().ends_with("keeps")) step.keep_changes();
      return kiosk::Declined{};
    }
  } service;
  sql("kiosk",
      "CREATE FUNCTION add_change() RETURNS int LANGUAGE sql AS $$ INSERT INTO changes VALUES ('f') RETURNING 1 $$");
  Runtime runtime(service, {{"nats-url", system_->nats_url("kiosk")}, {"database-url", system_->service_url("kiosk")}});
  runtime.start();
  for (const std::string item :
       {"reads", "finds nothing", "by a function", "writes", "writes and undoes", "writes and keeps"})
    runtime.submit("Open", make<kiosk::OpenSale>("id: '" + item + "' item: '" + item + "'"), item);
  ASSERT_TRUE(records("kiosk", "Declined", 4));
  ASSERT_TRUE(eventually(
      [&] { return rows_of("quadrille.waiting WHERE stuck AND reason LIKE '%step.undo_changes()%'") == "2"; }));
  EXPECT_EQ(rows_of("quadrille.waiting WHERE key IN ('writes', 'by a function')"), "2");
  EXPECT_EQ(rows_of("changes"), "1");
  EXPECT_EQ(rows_of("changes WHERE id = 'writes and keeps'"), "1");
  EXPECT_EQ(rows_of("quadrille.quantities WHERE total > 0"), "0");
}

TEST_F(SqlOfSteps, LeavesNothingForTheNextStep) {
  const std::string state =
      "SELECT concat(current_user, current_setting('app.who', true), (SELECT string_agg(setting, '') FROM "
      "pg_settings), "
      "to_regclass('scratch'), (SELECT count(*) FROM pg_cursors WHERE name <> ''), "
      "(SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'advisory'))";
  in_step("LOCK changes");
  const auto before = in_step(state);
  for (const auto* statement :
       {"SELECT act_as('ada')", "SET app.who = 'bob'", "SET ROLE quadrille_service", "RESET ALL",
        "SET LOCAL search_path = ''", "SET TimeZone = 'CET'", "CREATE TEMP TABLE scratch ()",
        "DECLARE c CURSOR WITH HOLD FOR SELECT 1", "SELECT pg_advisory_lock(7)"}) {
    in_step(statement);
    EXPECT_NE(in_step(state), before) << statement;
    transaction_->step_sql().end();
    EXPECT_EQ(in_step(state), before) << statement;
  }
}

TEST_F(SqlOfSteps, IsNotUndoneAfterAnOwnRollbackOfAResource) {
  in_step("BEGIN");
  EXPECT_TRUE(transaction_->quantities().add("pens", 7));
  in_step("ROLLBACK");
  EXPECT_THAT([&] { in_step(std::string(detail::undo_sql_statement)); }, ThrowsMessage<Error>(HasSubstr("only one")));
}

TEST_F(SqlOfSteps, KeepsNoSessionLockAfterAFailure) {
  in_step("SELECT pg_advisory_lock(7)");
  EXPECT_THROW(in_step("SELECT FROM missing"), Error);
  transaction_.reset();
  EXPECT_EQ(rows_of("pg_locks WHERE locktype = 'advisory' AND objid = 7"), "0");
}

TEST_F(SqlOfSteps, IsPlannedAsInAnyClient) {
  const std::string planner = "SELECT current_setting('enable_seqscan') || current_setting('plan_cache_mode')";
  EXPECT_EQ(in_step(planner), "onauto");
  EXPECT_TRUE(transaction_->quantities().add("pens", 1));
  EXPECT_EQ(transaction_->sql(planner, {}).at(0).at(0), "offforce_generic_plan");
  EXPECT_EQ(in_step(planner), "onauto");
}

TEST_F(SqlOfSteps, CannotEndItsTransactionOrHideItsFailure) {
  for (const auto* statement : {"BEGIN", "INSERT INTO coupons VALUES ('a')", "COMMIT", "END", "START TRANSACTION",
                                "INSERT INTO coupons VALUES ('b')", "ABORT"})
    in_step(statement);
  for (const auto* statement : {"ROLLBACK", "PREPARE TRANSACTION 'a'", "DEALLOCATE ALL"})
    EXPECT_THAT([&] { in_step(statement); }, ThrowsMessage<Error>(HasSubstr("a step cannot run")));
  EXPECT_THAT([&] { in_step("DO $$ BEGIN RAISE 'no'; END $$"); },
              ::testing::Throws<SqlError>(::testing::Property(&SqlError::sqlstate, "P0001")));
  EXPECT_EQ(in_step("SELECT string_agg(code, '') FROM coupons"), "a");
  EXPECT_EQ(rows_of("coupons"), "0");
  EXPECT_THROW(in_step("SELECT FROM missing"), Error);
  EXPECT_THAT([&] { transaction_->step_sql().end(); }, ThrowsMessage<Error>(HasSubstr("missing")));
}

TEST_F(SqlOfSteps, CommitsNoHalfOfABlockAndIgnoresNoMode) {
  in_step("BEGIN");
  EXPECT_THROW(in_step("SELECT 1 / 0"), SqlError);
  EXPECT_THAT([&] { in_step("COMMIT"); }, ThrowsMessage<Error>(HasSubstr("send ROLLBACK")));
  EXPECT_THROW(in_step("SAVEPOINT a"), Error);
  in_step("ROLLBACK");
  in_step("SAVEPOINT a");
  EXPECT_THROW(in_step("SELECT 1 / 0"), SqlError);
  EXPECT_THAT([&] { in_step("RELEASE a"); }, ThrowsMessage<Error>(HasSubstr("send ROLLBACK")));
  in_step("ROLLBACK TO a");
  EXPECT_NO_THROW(transaction_->step_sql().end());
  EXPECT_THAT([&] { in_step("BEGIN ISOLATION LEVEL SERIALIZABLE"); }, ThrowsMessage<Error>(HasSubstr("ISOLATION")));
}

/// PostgreSQL is the oracle: a text that ends its transaction must be known as such.
TEST_F(SqlOfSteps, RecognizesACommitBehindAnyComments) {
  constexpr std::array pieces{"/*", "*/", "/**/", "--", "\n", "\r", " ", ";", "/", "*", "\f", "\xc3\xa9", "commit"};
  int commits = 0;
  for (std::uint32_t seed = 1; seed <= 1000; ++seed) {
    std::mt19937 random(seed);
    std::string text;
    for (auto count = random() % 6; count > 0; --count) text += pieces.at(random() % pieces.size());
    const auto control = control_of(text += "Commit");
    try {
      store_of_kiosk_->begin()->sql(text, {});
    } catch (const Error&) {
      continue;
    }
    ++commits;
    EXPECT_EQ(control, SqlControl::commit) << text;
  }
  EXPECT_GT(commits, 200);
}

}  // namespace
}  // namespace patterns
