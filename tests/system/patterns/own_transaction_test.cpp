// The commit of a step's own transaction, and steps that run again.
#include "postgres/postgres_store.hpp"
#include "system/patterns/scripted_sales.hpp"

namespace patterns {
namespace {

using OwnTransaction = ScriptedSales;

TEST_F(OwnTransaction, RunsTheStepOnce) {
  supply("kiosk", "('pens', 1000)");
  std::atomic<int> runs = 0;
  sell([&](Step& step, int sale) {
    ++runs;
    return step.query<int>("INSERT INTO sales VALUES ($1) RETURNING id", sale).size() == 1 && step.take("pens", 1);
  });
  EXPECT_EQ(counted("step_reruns_total"), runs - sales);
  EXPECT_EQ(counted("step_reruns_total"), counted("step_reruns_total", "busy"));
  EXPECT_EQ(total("kiosk", "pens"), 1000 - sales);
}

TEST_F(OwnTransaction, SellsAScarceResourceExactly) {
  supply("kiosk", "('pens', 30)");
  sell([](Step& step, int sale) {
    if (sale % 2 == 0 && !step.take("pens", 1)) return false;
    step.query("INSERT INTO sales VALUES ($1) RETURNING id", sale);
    if (sale % 3 == 0) step.query("SELECT FROM quadrille.quantities");
    if (sale % 2 == 0 || step.take("pens", 1)) return true;
    step.undo_sql();
    return false;
  });
  EXPECT_EQ(events("kiosk", "Charged"), 30);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), 30);
  EXPECT_EQ(total("kiosk", "pens"), 0);
}

TEST_F(OwnTransaction, DoesNotCommitWithoutItsAttempt) {
  std::atomic<int> runs = 0;
  sell([&](Step& step, int sale) {
    const int run = sale == 3 ? ++runs : 0;
    step.query("INSERT INTO sales VALUES ($1) RETURNING id", sale == 3 ? 1000 + run : sale);
    if (run != 1) return true;
    pqxx::connection other(system_->owner_url("kiosk"));
    pqxx::nontransaction(other).exec("DELETE FROM quadrille.attempts WHERE key = '3'");
    return true;
  });
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales WHERE id = 1001"), 0);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), sales);
}

TEST_F(OwnTransaction, CommitsAStepThatHasMadeItReadOnly) {
  sell([](Step& step, int) { return step.query("SET TRANSACTION READ ONLY").empty(); });
  EXPECT_EQ(counted("step_reruns_total", "commit_failed"), 0);
}

TEST_F(OwnTransaction, DoesNotCommitAMessageThatRetentionHasExpired) {
  sql("kiosk",
      "DELETE FROM quadrille.identity; INSERT INTO quadrille.identity (participant, expired_before) VALUES ('kiosk', "
      "current_date - 10)");
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  const auto commit = [&](int age) {
    const Inbox::Key key{std::to_string(age), store->now() - std::chrono::days(age)};
    const auto transaction = store->begin();
    transaction->inbox().claim_last("kiosk", std::span(&key, 1));
    transaction->commit();
  };
  EXPECT_NO_THROW(commit(8));
  EXPECT_THROW(commit(20), Error);
}

TEST_F(OwnTransaction, StepRunsNoCodeAfterARejectedWrite) {
  sql("kiosk", "ALTER TABLE sales ADD CHECK (id % 2 = 0)");
  std::atomic<int> wrong = 0;
  sell([&](Step& step, int sale) {
    try {
      step.query("INSERT INTO sales VALUES ($1)", sale);
    } catch (const SqlError&) {
      return false;
    }
    wrong += sale % 2;
    return true;
  });
  EXPECT_EQ(wrong, 0);
  EXPECT_EQ(events("kiosk", "Charged"), sales / 2);
}

TEST_F(OwnTransaction, DiscardedRunLeavesNoLineInTheLog) {
  sql("kiosk", "CREATE UNIQUE INDEX ON sales (id); INSERT INTO sales SELECT generate_series(1, 999, 2)");
  ::testing::internal::CaptureStderr();
  sell([](Step& step, int sale) {
    try {
      step.query("INSERT INTO sales VALUES ($1) /* " + std::to_string(sale) + " */", sale);
      step.log().info("sold <", sale, ">");
    } catch (const SqlError&) {
      step.log().info("refused <", sale, ">");
    }
    step.query("TABLE tally");
    return true;
  });
  const auto log = ::testing::internal::GetCapturedStderr();
  for (int sale = 0; sale < sales; ++sale) {
    const auto mark = " <" + std::to_string(sale) + ">";
    EXPECT_NE(log.find((sale % 2 == 0 ? "sold" : "refused") + mark), std::string::npos) << sale;
    EXPECT_EQ(log.find(mark), log.rfind(mark)) << sale;
  }
  EXPECT_GT(counted("step_reruns_total", "isolation"), 0);
}

/// Two steps stay in their transactions until all other sales have committed, so any wait for them fails the test.
TEST_F(OwnTransaction, SlowStepStopsNoStepOnOtherRows) {
  create("CREATE TABLE wallets AS SELECT id, 0 AS n FROM generate_series(0, 99) AS id");
  sell([&](Step& step, int sale) {
    const auto [before] = step.query<int>("SELECT n FROM wallets WHERE id = $1", sale).at(0);
    step.execute("UPDATE wallets SET n = $2 WHERE id = $1", sale, before + 1);
    step.execute("INSERT INTO sales VALUES ($1)", sale);
    if (sale != 10 && sale != 11) return true;
    pqxx::connection other(system_->owner_url("kiosk"));
    return eventually([&] { return pqxx::nontransaction(other).exec("TABLE sales").size() >= sales - 2; });
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT sum(n) FROM wallets"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT max(attempt) FROM quadrille.events"), 1);
}

}  // namespace
}  // namespace patterns
