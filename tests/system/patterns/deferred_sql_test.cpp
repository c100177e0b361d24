// Steps whose SQL and counted resources are deferred to a shared transaction.
#include "ports/pipeline.hpp"
#include "ports/step_sql.hpp"
#include "postgres/postgres_store.hpp"
#include "system/patterns/scripted_sales.hpp"

#include <random>

namespace patterns {
namespace {

using DeferredSql = ScriptedSales;

TEST_F(DeferredSql, WritesAfterCallsHoldNoConnection) {
  std::atomic<int> writes = 0;
  sell([&](Step& step, int sale) {
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    if (sale < 10) return true;
    step.query("INSERT INTO sales VALUES ($1)", sale);
    ++writes;
    return eventually([&] { return writes >= sales - 10; });
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), sales - 10);
}

TEST_F(DeferredSql, ErrorArrivesAtItsStatementAndRepeatsNoCall) {
  std::atomic<int> calls = 0;
  sell([&](Step& step, int sale) {
    step.call("charge", [&](const auto&) { ++calls; }, {.keeps_keys = std::chrono::hours(6)});
    step.query("UPDATE tally SET n = n + 1");
    try {
      step.query("INSERT INTO sales VALUES ($1)", sale % 50);
    } catch (const SqlError&) {
      step.keep_changes();
      return false;
    }
    return true;
  });
  EXPECT_EQ(events("kiosk", "Charged"), 50);
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
  EXPECT_EQ(calls, sales);
}

TEST_F(DeferredSql, NeitherACallNorAFailureFollowsFromAWriteThatFails) {
  sql("kiosk", "INSERT INTO sales VALUES (0)");
  std::atomic<int> calls = 0;
  sell([&](Step& step, int sale) {
    try {
      step.query("INSERT INTO sales VALUES (0)");
    } catch (const SqlError&) {
      return false;
    }
    if (sale % 2 == 0) throw Error(Disposition::park, "the row is new");
    return step.call("charge", [&](const auto&) { return ++calls > 0; }, {.keeps_keys = std::chrono::hours(6)});
  });
  EXPECT_EQ(events("kiosk", "Declined"), sales);
  EXPECT_EQ(calls, 0);
}

TEST_F(DeferredSql, NoCodeRunsOnWithAValueThatACheckConstraintRejects) {
  create("CREATE DOMAIN positive AS int CHECK (VALUE > 0)");
  create("CREATE TABLE plans (id int, months int CHECK (months > 0))");
  create("CREATE TABLE rates (id int, months positive)");
  sql("kiosk", "INSERT INTO plans VALUES (0, 1)");
  std::atomic<int> runs_with_zero = 0;
  sell([&](Step& step, int sale) {
    const std::array statements{"INSERT INTO plans VALUES (1, $1)", "UPDATE plans SET months = $1 WHERE id = 0",
                                "INSERT INTO rates (months) VALUES ($1)"};
    const int months = sale % 2;
    try {
      step.query(statements.at(static_cast<std::size_t>(sale) % statements.size()), months);
    } catch (const SqlError&) {
      return false;
    }
    if (months == 0) ++runs_with_zero;
    return true;
  });
  EXPECT_EQ(events("kiosk", "Declined"), sales / 2);
  EXPECT_EQ(runs_with_zero, 0);
}

TEST_F(DeferredSql, QueryAndWriteOfOneRowLoseNoUpdate) {
  create("CREATE VIEW total AS TABLE tally");
  sell([](Step& step, int sale) {
    if (sale % 4 == 0) step.query("BEGIN");
    const auto before = std::stoi(step.sql("SELECT n FROM total", {}).at(0).at(0).value_or(""));
    step.query(sale % 4 == 1 ? "UPDATE public.tally SET n = $1 RETURNING n" : "UPDATE tally SET n = $1", before + 1);
    return true;
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
}

TEST_F(DeferredSql, StepThatQueriesBeforeItsCallCatchesTheErrorOfItsWrite) {
  std::atomic<int> calls = 0;
  sell([&](Step& step, int sale) {
    if (!step.query("SELECT id FROM sales").empty()) return false;
    step.call("charge", [&](const auto&) { return ++calls > 1 || eventually([&] { return calls > 1; }); },
              {.keeps_keys = std::chrono::hours(6)});
    try {
      return step.query("INSERT INTO sales VALUES (0)").empty();
    } catch (const SqlError&) {
      return step.call("reverse " + std::to_string(sale), [](const auto&) { return false; },
                       {.keeps_keys = std::chrono::hours(6)});
    }
  });
  EXPECT_EQ(events("kiosk", "Charged"), 1);
}

TEST_F(DeferredSql, SlowWritesLeaveTheSharedTransaction) {
  create("CREATE FUNCTION slow() RETURNS int LANGUAGE sql STABLE AS $$ SELECT 1 FROM pg_sleep(0.3) $$");
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  const DeferredStatement write{"INSERT INTO tally VALUES (slow())", {}, {"tally"}};
  EXPECT_TRUE(store->inspect(write.text, true).is_plain);
  EXPECT_TRUE(store->begin()->send_deferred(std::vector(20, &write)).failed);
  EXPECT_FALSE(store->inspect(write.text, true).is_plain);
}

TEST_F(DeferredSql, EqualStatementsOfABatchKeepTheirValuesAndTheirPartialIndex) {
  create("CREATE TABLE marks (sale int, kind text); CREATE UNIQUE INDEX ON marks (sale) WHERE kind = 'open'");
  std::list<DeferredStatement> writes;
  for (const std::string ending : {"", " ON CONFLICT (sale) WHERE kind = $2 DO NOTHING"})
    for (int n = 0; n < 20; ++n)
      writes.push_back(
          {"INSERT INTO marks VALUES ($1, $2)" + ending, {std::to_string(writes.size()), "open"}, {"marks"}});
  std::vector<const DeferredStatement*> batch;
  for (const auto& write : writes) batch.push_back(&write);
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  ASSERT_TRUE(eventually([&] {  // on a busy machine, a batch may exceed its time limit
    const auto transaction = store->begin();
    if (transaction->send_deferred(batch).failed) return false;
    transaction->commit();
    return true;
  }));
  EXPECT_EQ(sql("kiosk", "SELECT sum(sale) FROM marks"), 39 * 40 / 2);
}

TEST_F(DeferredSql, WritesThatAreSentWithTheCommitStopItIfOneFails) {
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  const DeferredStatement write{
      .text = "INSERT INTO sales VALUES (1)", .parameters = {}, .write = {"sales"}, .may_return_rows = false};
  const auto commit = [&](std::size_t writes) {
    const auto transaction = store->begin();
    EXPECT_TRUE(dynamic_cast<Pipeline&>(*transaction).assume_sent(std::vector(writes, &write)));
    transaction->commit();
  };
  EXPECT_THROW(commit(2), WrongAssumption);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), 0);
  commit(1);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), 1);
}

TEST_F(DeferredSql, ScarceStockIsSoldExactlyAndAStepSeesItsOwnWrites) {
  supply("kiosk", "('pens', 30)");
  sell([](Step& step, int sale) {
    if (!step.take("pens", 1)) return false;
    step.query("INSERT INTO sales VALUES ($1)", sale);
    return sale % 5 != 0 || step.query("SELECT id FROM sales WHERE id = $1", sale).size() == 1;
  });
  EXPECT_EQ(events("kiosk", "Charged"), 30);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), 30);
  EXPECT_EQ(total("kiosk", "pens"), 0);
}

TEST_F(DeferredSql, ConditionalWritesHoldNoConnectionAndSellExactly) {
  std::atomic<int> runs = 0;
  sell([&](Step& step, int sale) {
    if (sale < 10) return false;
    step.query("INSERT INTO sales VALUES ($1)", sale);
    if (step.query("UPDATE tally SET n = n + 1 WHERE n < 30 RETURNING 1").empty()) return step.undo_sql(), false;
    return ++runs >= 20 || eventually([&] { return runs >= 20; });
  });
  EXPECT_EQ(events("kiosk", "Charged"), 30);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), 30);
}

TEST_F(DeferredSql, NoCallAndNoEndlessLoopFollowsFromAnAssumedRow) {
  std::atomic<int> calls = 0;
  sell([&](Step& step, int sale) {
    while (!step.query("DELETE FROM sales RETURNING 1").empty())
      if (sale % 20 != 0) step.call("mail", [&](const auto&) { ++calls; }, {.keeps_keys = std::chrono::hours(6)});
    return true;
  });
  EXPECT_EQ(calls, 0);
}

TEST_F(DeferredSql, StepsWithATriggerShareNoNotificationAndNoLock) {
  create(R"(CREATE TABLE seen (transaction bigint);
    CREATE FUNCTION announce() RETURNS trigger LANGUAGE plpgsql AS $$
      BEGIN NOTIFY sold; INSERT INTO seen VALUES (txid_current()); RETURN NULL; END $$;
    CREATE TRIGGER announce AFTER INSERT ON sales FOR EACH ROW EXECUTE FUNCTION announce())");
  sell([](Step& step, int sale) { return step.query("INSERT INTO sales VALUES ($1)", sale).empty(); });
  EXPECT_EQ(sql("kiosk", "SELECT count(DISTINCT transaction) FROM seen"), sales);
}

TEST_F(DeferredSql, StepsWithAnAuditTriggerShareTheirCommits) {
  create(R"(CREATE TABLE audit (sale int UNIQUE, at timestamptz DEFAULT now()); INSERT INTO audit VALUES (17);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit VALUES (NEW.id); RETURN NULL; END';
    CREATE TRIGGER note AFTER INSERT ON sales FOR EACH ROW EXECUTE FUNCTION note())");
  sell([](Step& step, int sale) {
    try {
      return step.query("INSERT INTO sales VALUES ($1)", sale).empty();
    } catch (const SqlError&) {
      return false;
    }
  });
  EXPECT_EQ(events("kiosk", "Declined"), 1) << "the trigger's error reaches its own step";
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales JOIN audit ON sale = id"), sales - 1);
  EXPECT_EQ(counted("step_own_transactions_total", "trigger_or_function"), 0);
}

TEST_F(DeferredSql, OnlyATriggerThatAddsRowsAndRejectsNothingIsPlain) {
  const std::vector<std::pair<std::string, bool>> bodies{
      {"IF TG_OP = 'INSERT' THEN INSERT INTO sales SELECT n FROM tally; END IF", true},
      {"UPDATE tally SET n = n + 1", false},
      {"INSERT INTO sales VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 2", false},
      {"IF NEW.n < 0 THEN RAISE 'negative'; END IF", false},
      {"ASSERT NEW.n > 0", false},
      {"PERFORM FROM tally FOR UPDATE", false},
      {"LOCK TABLE tally", false},
      {"PERFORM pg_sleep(1)", false},
      {"EXECUTE 'INSERT INTO sales VALUES (1)'", false},
      {"INSERT INTO t1 VALUES (1)", false}};  // whose trigger updates
  for (std::size_t i = 0; i < bodies.size(); ++i) {
    const auto name = "t" + std::to_string(i);
    create("CREATE TABLE " + name + " (n int); CREATE FUNCTION f" + name +
           "() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + bodies[i].first +
           "; RETURN NULL; END $$; CREATE TRIGGER t AFTER INSERT ON " + name + " FOR EACH ROW EXECUTE FUNCTION f" +
           name + "()");
  }
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  for (std::size_t i = 0; i < bodies.size(); ++i)
    EXPECT_EQ(store->inspect("INSERT INTO t" + std::to_string(i) + " VALUES (1)", true).is_plain, bodies[i].second)
        << bodies[i].first;
}

TEST_F(DeferredSql, RoleOfAStepDoesNotReachTheFramework) {
  const auto user = postgres::connect({.url = system_->service_url("kiosk")})->begin()->sql("SELECT current_user", {});
  sql("kiosk", "GRANT pg_read_all_settings TO \"" + user.at(0).at(0).value_or("") + "\"");
  sell([](Step& step, int) {
    step.query("SET LOCAL ROLE pg_read_all_settings");
    step.give("pens", 1);
    return step.sql("SELECT current_user", {}).at(0).at(0) == "pg_read_all_settings";
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
  EXPECT_EQ(total("kiosk", "pens"), sales);
}

TEST_F(DeferredSql, CatalogDecidesWhichStatementsArePlain) {
  create(R"(
    CREATE FUNCTION act() RETURNS text LANGUAGE sql STABLE AS $$ SELECT set_config('app.who', 'x', true) $$;
    CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.at := now(); RETURN NEW; END; $$;
    CREATE FUNCTION sign() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.id := act(); RETURN NEW; END $$;
    CREATE TABLE stamped (id serial, at timestamptz, key uuid DEFAULT gen_random_uuid());
    CREATE TRIGGER t BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION stamp();
    CREATE TABLE parents (id int PRIMARY KEY);
    CREATE TABLE "Signed" (id int REFERENCES parents ON DELETE CASCADE, sale int REFERENCES sales);
    CREATE TRIGGER t BEFORE DELETE ON "Signed" FOR EACH ROW EXECUTE FUNCTION sign();
    CREATE TABLE late (id int UNIQUE DEFERRABLE);
    CREATE TABLE acting (who text DEFAULT act());
    CREATE VIEW free AS TABLE quadrille.quantities;
    CREATE VIEW locking AS SELECT n FROM tally FOR UPDATE)");
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  for (const auto* text : {"INSERT INTO sales VALUES (1) ON CONFLICT DO NOTHING", "/* a */ update stamped SET id = 1",
                           "DELETE FROM tally", "WITH a AS (TABLE \"Signed\") SELECT now() FROM a, late, acting"})
    EXPECT_TRUE(store->inspect(text, true).is_plain) << text;
  for (const auto* text :
       {"DELETE FROM \"Signed\"", "DELETE FROM parents", "INSERT INTO late VALUES (1)", "SELECT ACT()",
        "INSERT INTO acting DEFAULT VALUES", "SELECT * FROM free", "SELECT pg_notify('a', '')",
        "SELECT FROM quadrille.holds", "UPDATE tally SET n = pg_try_advisory_xact_lock(1)::int"})
    EXPECT_FALSE(store->inspect(text, true).is_plain) << text;
  EXPECT_FALSE(store->begin()->query_alone("SELECT * FROM locking", {}));
}

/// PostgreSQL is the oracle: a query neither writes nor locks, and a write returns no rows.
TEST_F(DeferredSql, MigrationIsNoticedUnderSteadyUse) {
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  const auto is_plain = [&] { return store->inspect("SELECT next_ticket()", true).is_plain; };
  EXPECT_TRUE(is_plain());
  create("CREATE FUNCTION next_ticket() RETURNS int LANGUAGE sql VOLATILE AS 'SELECT 1'");
  EXPECT_TRUE(eventually([&] { return !is_plain(); }));
}

TEST_F(DeferredSql, ShapeOfAStatementHoldsWhateverSeparatesItsWords) {
  constexpr std::array texts{"SELECT n FROM tally",
                             "SELECT n FROM tally FOR KEY SHARE",
                             "SELECT 1 FROM tally FOR UPDATE",
                             "UPDATE tally SET n = 1",
                             "UPDATE tally SET n = (1) RETURNING *",
                             "DELETE FROM \"tally\" RETURNING 1",
                             "WITH a AS ( DELETE FROM tally ) SELECT 1",
                             "WITH a AS ( INSERT INTO tally VALUES (1) ) SELECT 1"};
  constexpr std::array gaps{" ", " ", "\n", "\t", "/**/", "-- '\n", "/* \xc3\xa9 /* */ */", "\f", ""};
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  int plain = 0;
  std::mt19937 random(82);
  for (int i = 0; i < 600; ++i) {
    std::string text;
    for (const char c : " " + std::string(texts.at(random() % texts.size())))
      text += c == ' ' ? gaps.at(random() % gaps.size())
                       : std::string(1, random() % 2 == 0 ? c : static_cast<char>(std::tolower(c)));
    const auto kind = shape_of(text).kind;
    if (kind == SqlShape::Kind::other || shape_of(text).names.contains("key")) continue;  // that lock lets updates pass
    try {
      const auto transaction = store->begin();
      EXPECT_TRUE(kind == SqlShape::Kind::query ? transaction->query_alone(text, {}).has_value()
                                                : transaction->sql(text, {}).empty())
          << text;
      ++plain;
    } catch (const Error&) {
      continue;
    }
  }
  EXPECT_GT(plain, 50);
}

}  // namespace
}  // namespace patterns
