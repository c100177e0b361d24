// The SQL of each step is one transaction of PostgreSQL.
#include "postgres/postgres_store.hpp"
#include "system/patterns/scripted_sales.hpp"

namespace patterns {
namespace {

using RealTransaction = ScriptedSales;

TEST_F(RealTransaction, WritesAfterCallsHoldNoConnection) {
  std::atomic<int> writes = 0;
  sell([&](Step& step, int sale) {
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    if (sale < 10) return true;
    step.execute("INSERT INTO sales VALUES ($1)", sale);
    ++writes;
    return eventually([&] { return writes >= sales - 10; });
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), sales - 10);
}

TEST_F(RealTransaction, ErrorArrivesAtItsStatementAndRepeatsNoCall) {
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

TEST_F(RealTransaction, NeitherACallNorAFailureFollowsFromAWriteThatFails) {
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

TEST_F(RealTransaction, NoCodeRunsOnWithAValueThatACheckConstraintRejects) {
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

TEST_F(RealTransaction, QueryAndWriteOfOneRowLoseNoUpdate) {
  create("CREATE VIEW total AS TABLE tally");
  sell([](Step& step, int sale) {
    if (sale % 4 == 0) step.query("BEGIN");
    const auto before = std::stoi(step.sql("SELECT n FROM total", {}).at(0).at(0).value_or(""));
    step.query(sale % 4 == 1 ? "UPDATE public.tally SET n = $1 RETURNING n" : "UPDATE tally SET n = $1", before + 1);
    return true;
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
}

TEST_F(RealTransaction, ScarceStockIsSoldExactlyAndAStepSeesItsOwnWrites) {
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

TEST_F(RealTransaction, ConditionalWritesSellExactly) {
  sell([&](Step& step, int sale) {
    step.execute("INSERT INTO sales VALUES ($1)", sale);
    if (step.query("UPDATE tally SET n = n + 1 WHERE n < 30 RETURNING 1").empty()) return step.undo_sql(), false;
    return true;
  });
  EXPECT_EQ(events("kiosk", "Charged"), 30);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), 30);
}

TEST_F(RealTransaction, ErrorOfATriggerReachesItsOwnStep) {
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
  EXPECT_EQ(events("kiosk", "Declined"), 1);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales JOIN audit ON sale = id"), sales - 1);
}

TEST_F(RealTransaction, RoleOfAStepDoesNotReachTheFramework) {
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

TEST_F(RealTransaction, RejectedExecuteCannotBeCaughtAndCommitsNothing) {
  sql("kiosk", "ALTER TABLE sales ADD CHECK (id > 2)");
  Scripted service;
  service.on_charge = [](Step& step, int sale) {
    try {
      step.execute("UPDATE tally SET n = n + 1");
      step.execute("INSERT INTO sales VALUES ($1)", sale);
      if (sale == 1) step.query("TABLE tally");
      if (sale == 2) step.call("charge", [](const auto&) { ADD_FAILURE() << "the write was rejected"; });
    } catch (const Error&) {
      step.keep_changes();
    }
    return true;
  };
  Runtime runtime(service, settings_of(0, embedded::free_port()));
  runtime.start();
  for (int sale = 0; sale < 4; ++sale) submit(runtime, sale);
  ASSERT_TRUE(records("kiosk", "Charged", 1));
  EXPECT_TRUE(eventually([&] {
    return sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE stuck AND reason LIKE '%sales_id_check%'") == 3;
  }));
  EXPECT_EQ(sql("kiosk", "TABLE tally"), 1);
}

TEST_F(RealTransaction, ConflictsOnOneRowFailNoAttemptOnTwoInstances) {
  const Code add_one = [](Step& step, int) {
    const auto [before] = step.query<int>("SELECT n FROM tally").at(0);
    step.execute("UPDATE tally SET n = $1", before + 1);
    return true;
  };
  {
    const std::jthread rival([&](const std::stop_token& stop) {
      pqxx::connection connection(system_->owner_url("kiosk"));
      for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(20)))
        pqxx::nontransaction(connection).exec("UPDATE tally SET n = n");
    });
    sell(add_one, add_one, 2);
  }
  EXPECT_EQ(sql("kiosk", "TABLE tally"), 2 * sales);
  EXPECT_EQ(sql("kiosk", "SELECT max(attempt) FROM quadrille.events"), 1);
}

TEST_F(RealTransaction, TimesOfAStepAreParametersAndColumns) {
  using Time = std::chrono::system_clock::time_point;
  sell([](Step& step, int) {
    const auto [now, trigger, day, is_earlier] =
        step.query<Time, std::optional<Time>, std::chrono::sys_days, bool>(
                "SELECT $1::timestamptz, $2::timestamptz, $1::timestamptz, $2::timestamptz < now() + '1 minute'",
                step.now(), step.trigger_time())
            .at(0);
    EXPECT_THROW(step.query<Time>("SELECT '9000-01-01'::timestamptz"), Error) << "it has no such year";
    return now == step.now() && trigger == step.trigger_time() && is_earlier &&
           day == std::chrono::floor<std::chrono::days>(now);
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
}

}  // namespace
}  // namespace patterns
