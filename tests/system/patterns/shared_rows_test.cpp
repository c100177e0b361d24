// Steps that read rows and then write them.
#include "support/campaign.hpp"
#include "system/patterns/scripted_sales.hpp"

#include <random>

namespace patterns {
namespace {

constexpr const char* wallet_schema = R"(
  CREATE TABLE wallets (account int PRIMARY KEY, cents bigint); INSERT INTO wallets VALUES (0, 0), (1, 0);
  CREATE TABLE rates AS SELECT 1 AS rate;
  CREATE TABLE numbers (n bigint);
  CREATE TABLE balances (account int, cents bigint);
  CREATE VIEW purses AS TABLE wallets;
  CREATE VIEW nested AS SELECT a AS account, (SELECT cents FROM wallets WHERE account = a) FROM generate_series(0, 21) a;
  CREATE FUNCTION cents_of(int) RETURNS bigint LANGUAGE plpgsql AS
    'BEGIN RETURN (SELECT cents FROM wallets WHERE account = $1); END';
  CREATE FUNCTION store(int, bigint) RETURNS void LANGUAGE sql AS
    'INSERT INTO wallets VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents = $2';
  CREATE FUNCTION add(int, bigint) RETURNS void LANGUAGE sql AS
    'INSERT INTO wallets VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents = wallets.cents + $2';
  CREATE FUNCTION copy() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM store(NEW.account, NEW.cents); RETURN NULL; END';
  CREATE TRIGGER copy BEFORE INSERT ON balances FOR EACH ROW EXECUTE FUNCTION copy())";

constexpr std::array wallet_reads{"SELECT cents FROM wallets WHERE account = $1",
                                  "SELECT cents FROM wallets WHERE account = $1 FOR UPDATE",
                                  "-- a join\nSELECT w.cents * rate FROM rates, wallets w WHERE account = $1;",
                                  "SELECT cents FROM rates LEFT JOIN wallets ON account = $1",
                                  "SELECT cents FROM purses WHERE account = $1",
                                  "SELECT cents FROM nested WHERE account = $1",
                                  "SELECT sum(cents) FROM wallets WHERE account = $1",
                                  "WITH w AS (TABLE wallets) SELECT cents FROM w WHERE account = $1",
                                  "SELECT cents FROM rates r, wallets WHERE account = $1 FOR SHARE OF r",
                                  "SELECT (SELECT cents FROM wallets WHERE account = $1) FROM rates FOR SHARE",
                                  "SELECT cents FROM purses WHERE account = $1 FOR UPDATE",
                                  "SELECT coalesce((SELECT cents FROM wallets WHERE account = $1 FOR UPDATE), 0)",
                                  "SELECT cents_of($1)"};
/// The first three also create the wallet.
constexpr std::array wallet_writes{
    "INSERT INTO wallets VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents = excluded.cents",
    "SELECT store($1, $2)",
    "INSERT INTO balances VALUES ($1, $2)",
    "UPDATE wallets SET cents = $2 WHERE account = $1",
    "UPDATE public.wallets AS w SET cents = $2 FROM rates WHERE w.account = $1 RETURNING 1",
    "UPDATE purses SET cents = $2 WHERE account = $1 RETURNING cents",
    "WITH w AS (UPDATE wallets SET cents = $2 WHERE account = $1) SELECT"};
/// The first two also create the wallet.
constexpr std::array wallet_additions{
    "SELECT add($1, $2)",
    "INSERT INTO wallets AS w VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents = w.cents + $2",
    "UPDATE wallets SET cents = cents + $2 WHERE account = $1",
    "UPDATE wallets SET cents = cents + $2 WHERE account = $1 RETURNING cents"};

/// Returns the first value of the result, or 0.
using RunSql = std::function<std::int64_t(const std::string&, std::vector<std::string>)>;

/// Adds an amount to a wallet or draws the next number, in forms that depend only on the seed.
void run_script(std::uint32_t seed, const RunSql& run, const std::function<void()>& call) {
  std::mt19937 random(seed);
  const auto kind = random() % 10;
  if (kind == 0) {
    run("INSERT INTO numbers VALUES ($1)", {std::to_string(run("SELECT max(n) FROM numbers", {}) + 1)});
    return;
  }
  if (kind == 1) {
    run("INSERT INTO numbers SELECT coalesce(max(n), 0) + 1 FROM numbers", {});
    return;
  }
  const bool may_be_new = random() % 2 == 0;
  const auto account = std::to_string(may_be_new ? 2 + random() % 20 : random() % 2);
  const auto cents = static_cast<std::int64_t>(1 + random() % 1000);
  if (kind < 5) {
    run(wallet_additions.at(random() % (may_be_new ? 2 : wallet_additions.size())), {account, std::to_string(cents)});
    return;
  }
  const auto form = random() % wallet_reads.size();
  if (random() % 4 == 0) run("INSERT INTO wallets VALUES ($1, 0) ON CONFLICT DO NOTHING", {account});
  const auto before = run(wallet_reads.at(form), {account});
  if (random() % 5 == 0) call();
  run(wallet_writes.at(random() % (may_be_new ? 3 : wallet_writes.size())), {account, std::to_string(before + cents)});
}

class SharedRows : public ScriptedSales {};
class MixesOfSql : public ScriptedSales, public ::testing::WithParamInterface<std::uint32_t> {};

TEST_P(MixesOfSql, LeaveTheTablesOfASerialRunOnTwoInstances) {
  create(wallet_schema);
  std::atomic<bool> has_begun = false;
  const auto step_with = [&](std::uint32_t first_seed) -> Code {
    return [&has_begun, first_seed](Step& step, int sale) {
      if (sale >= 10) has_begun = true;
      const auto run = [&](const std::string& text, const std::vector<std::string>& parameters) {
        const auto rows = step.sql(text, parameters);
        return rows.empty() || rows[0].empty() ? 0 : std::stoll("0" + rows[0][0].value_or(""));
      };
      run_script(first_seed + sale, run,
                 [&] { step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)}); });
      return true;
    };
  };
  const auto first_seed = GetParam() * 1000;
  std::string outside_writes;
  {
    const std::jthread outside_writer([&](const std::stop_token& stop) {
      pqxx::connection connection(system_->owner_url("kiosk"));
      for (std::mt19937 random(first_seed); !stop.stop_requested();) {
        if (!has_begun) {
          std::this_thread::sleep_for(std::chrono::milliseconds(5));
          continue;
        }
        const auto addition =
            "SELECT add(" + std::to_string(random() % 2 == 0 ? random() % 2 : random() % 22) + ", 1);";
        try {
          pqxx::nontransaction(connection).exec(addition + "SELECT pg_sleep(0.02)");
        } catch (const pqxx::deadlock_detected&) {
          continue;  // it was queued between two steps that wait for each other, and has changed nothing
        }
        outside_writes += addition;
      }
    });
    sell(step_with(first_seed), step_with(first_seed + sales), 2);
  }

  pqxx::connection serial(system_->owner_url("kiosk"));
  pqxx::nontransaction work(serial);
  const auto tables = [&] {
    return work
        .exec(
            "SELECT concat((SELECT array_agg(w ORDER BY w) FROM wallets w), "
            "(SELECT array_agg(n ORDER BY n) FROM numbers))")[0][0]
        .as<std::string>();
  };
  const auto concurrent = tables();
  work.exec("TRUNCATE wallets, numbers; INSERT INTO wallets VALUES (0, 0), (1, 0);" + outside_writes);
  const auto run = [&](std::string text, const std::vector<std::string>& parameters) {
    for (std::size_t at = 0; (at = text.find('$')) != std::string::npos;)
      text.replace(at, 2, parameters.at(text[at + 1] - '1'));
    const auto rows = work.exec(text);
    return rows.empty() || rows.columns() == 0 ? 0 : std::stoll(std::string("0") + rows[0][0].c_str());
  };
  for (std::uint32_t script = 0; script < 2 * sales; ++script) run_script(first_seed + script, run, [] {});
  EXPECT_EQ(concurrent, tables());
}

INSTANTIATE_TEST_SUITE_P(Seeds, MixesOfSql, ::testing::Range(1U, campaign_size(4U, 31U)));

TEST_F(SharedRows, SortedLocksWithMissingRowsDoNotDeadlock) {
  create(wallet_schema);
  sell([](Step& step, int sale) {
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    for (const int account : std::set{0, sale % 2 == 0 ? -100 - sale : 100 + sale}) {
      const auto rows = step.query<int>("SELECT cents FROM wallets WHERE account = $1 FOR UPDATE", account);
      step.query(wallet_writes[0], account, rows.empty() ? 1 : std::get<0>(rows[0]) + 1);
    }
    return true;
  });
  EXPECT_EQ(sql("kiosk", "SELECT sum(cents) FROM wallets"), 2 * sales);
  EXPECT_EQ(sql("kiosk", "SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()"), 0);
}

TEST_F(SharedRows, ACountAndARowInEitherOrderDoNotDeadlock) {
  create(wallet_schema);
  sell([](Step& step, int sale) {
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    const auto book = [&] { step.query("UPDATE wallets SET cents = cents + 1 WHERE account = 0 RETURNING cents"); };
    if (sale % 2 == 0) book();
    step.query("INSERT INTO numbers VALUES ($1)", std::get<0>(step.query<int>("SELECT count(*) FROM numbers").at(0)));
    if (sale % 2 != 0) book();
    return true;
  });
  EXPECT_EQ(sql("kiosk", "SELECT count(DISTINCT n) FROM numbers"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT sum(cents) FROM wallets"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()"), 0);
}

TEST_F(SharedRows, ACountAndAQueryOfARowInEitherOrderDoNotDeadlock) {
  create(wallet_schema);
  sell([](Step& step, int sale) {
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    const auto balance = [&] {
      return std::get<0>(step.query<int>("SELECT cents FROM wallets WHERE account = 0").at(0));
    };
    auto cents = sale % 2 == 0 ? balance() : 0;
    step.query("INSERT INTO numbers VALUES ($1)", std::get<0>(step.query<int>("SELECT count(*) FROM numbers").at(0)));
    if (sale % 2 != 0) cents = balance();
    step.query("UPDATE wallets SET cents = $1 WHERE account = 0", cents + 1);
    return true;
  });
  EXPECT_EQ(sql("kiosk", "SELECT sum(cents) FROM wallets"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()"), 0);
}

TEST_F(SharedRows, RunThatHasWrittenLocksAMissingRowBeforeItsCall) {
  create(wallet_schema);
  sell([](Step& step, int sale) {
    step.query("INSERT INTO sales VALUES ($1) RETURNING id", sale);
    const auto rows =
        step.query<int>("SELECT cents + 0 * $2 FROM wallets WHERE account = $1 FOR UPDATE", 10 + sale / 8, sale);
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    return step.query(wallet_writes[0], 10 + sale / 8, rows.empty() ? 1 : std::get<0>(rows[0]) + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "SELECT sum(cents) FROM wallets"), sales);
}

TEST_F(SharedRows, EachStepClaimsAnotherRow) {
  sql("kiosk", "INSERT INTO sales SELECT generate_series(1, 100)");
  sell([](Step& step, int sale) {
    const auto* claim = sale % 2 == 0 ? "SELECT id FROM sales LIMIT 1 FOR UPDATE"
                                      : "WITH free AS (SELECT id FROM sales LIMIT 1 FOR UPDATE SKIP LOCKED) TABLE free";
    step.query("DELETE FROM sales WHERE id = $1", std::get<0>(step.query<int>(claim).at(0)));
    return true;
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), 100 - sales);
}

TEST_F(SharedRows, RoleThatMayUpdateOneColumnLosesNoUpdate) {
  sql("kiosk", "REVOKE ALL ON tally FROM PUBLIC; GRANT SELECT, UPDATE (n) ON tally TO PUBLIC");
  sell([](Step& step, int sale) {
    if (sale % 2 == 0) return !step.query("UPDATE tally SET n = n + 1 RETURNING n").empty();
    const auto [before] = step.query<int>("SELECT sum(n) FROM tally").at(0);
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
    return step.query("UPDATE tally SET n = $1", before + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
}

TEST_F(SharedRows, RoleThatMayOnlyDeleteTakesEachRowOnce) {
  sql("kiosk", "INSERT INTO sales SELECT generate_series(1, 50); REVOKE UPDATE ON sales FROM PUBLIC");
  sell([](Step& step, int) {
    const auto free = step.query<int>("SELECT id FROM sales ORDER BY id LIMIT 1");
    return !free.empty() && step.query("DELETE FROM sales WHERE id = $1", std::get<0>(free[0])).empty();
  });
  EXPECT_EQ(events("kiosk", "Charged"), 50);
}

/// The run after the call may find the tally used up, and then leaves its charge out.
TEST_F(SharedRows, ChargeThatTheNextRunLeavesOutIsListed) {
  std::atomic<int> charges = 0;
  sell([&](Step& step, int) {
    if (step.query("SELECT FROM tally WHERE n < 20").empty()) return false;
    step.call("charge", [&](const auto&) { ++charges; }, {.keeps_keys = std::chrono::hours(6)});
    if (!step.query("UPDATE tally SET n = n + 1 WHERE n < 20 RETURNING n").empty()) return true;
    step.call("reverse", [&](const auto&) { --charges; }, {.keeps_keys = std::chrono::hours(6)});
    return false;
  });
  EXPECT_EQ(events("kiosk", "Charged"), 20);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM quadrille.calls WHERE stage = 2"), charges - 20) << "the abandoned ones";
}

TEST_F(SharedRows, StatementThatReadsAndWritesIsSentOnceAndLosesNoUpdate) {
  create(R"(CREATE FUNCTION note(int) RETURNS int LANGUAGE sql AS 'INSERT INTO sales VALUES ($1) RETURNING id')");
  sell([](Step& step, int sale) {
    if (sale % 3 == 0) return !step.query("UPDATE tally SET n = n + 1 RETURNING note($1)", sale).empty();
    const auto* read = sale % 3 == 1 ? "SELECT n, note($1) FROM tally"
                                     : "WITH made AS (INSERT INTO sales VALUES ($1)) SELECT n, 0 FROM tally";
    const auto [before, id] = step.query<int, int>(read, sale).at(0);
    return step.query("UPDATE tally SET n = $1", before + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM sales"), sales);
}

TEST_F(SharedRows, OwnWritesAndTheTimeBeforeACallStopNoStep) {
  create(
      "CREATE TABLE payments (id serial, sale int, state text); CREATE VIEW aged AS SELECT n, now() FROM tally; "
      "GRANT USAGE ON payments_id_seq TO PUBLIC");
  sell([](Step& step, int sale) {
    if (sale % 2 == 0) {
      step.query(sale % 4 == 0 ? "SELECT now FROM aged" : "SELECT extract(epoch FROM now()) + n FROM tally");
      step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
      return step.query("UPDATE tally SET n = 0").empty();
    }
    if (!step.query("SELECT id FROM payments WHERE sale = $1", sale).empty()) return false;
    step.query("INSERT INTO payments (sale) VALUES ($1) RETURNING id", sale);
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    return step.query("UPDATE payments SET state = 'paid' WHERE sale = $1", sale).empty();
  });
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM payments WHERE state = 'paid'"), sales / 2);
}

TEST_F(SharedRows, RunThatHasCalledWithADrawnIdLosesNoUpdate) {
  create("CREATE TABLE payments (id serial); GRANT USAGE ON payments_id_seq TO PUBLIC");
  sell([](Step& step, int sale) {
    step.query("INSERT INTO payments DEFAULT VALUES RETURNING id");
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    step.query("SELECT count(*) FROM sales");
    step.query("INSERT INTO sales VALUES ($1)", sale);
    const auto [before] = step.query<int>("SELECT n FROM tally").at(0);
    return step.query("UPDATE tally SET n = $1", before + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
}

TEST_F(SharedRows, RunThatHasCalledIsNotRepeatedForARowThatItHasLocked) {
  create(wallet_schema);
  sell([](Step& step, int sale) {
    step.query("INSERT INTO sales VALUES ($1) RETURNING id", sale);
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    for (const int account : {100 + sale, 0}) {
      const auto rows = step.query<int>("SELECT cents FROM wallets WHERE account = $1 FOR UPDATE", account);
      step.query(wallet_writes[0], account, rows.empty() ? 1 : std::get<0>(rows[0]) + 1);
    }
    return true;
  });
  EXPECT_EQ(sql("kiosk", "SELECT sum(cents) FROM wallets"), 2 * sales);
}

TEST_F(SharedRows, RollbackOfTheQueryLosesNoUpdate) {
  sell([](Step& step, int) {
    step.query("BEGIN");
    const auto [before] = step.query<int>("SELECT n FROM tally").at(0);
    step.query("UPDATE tally SET n = 0");
    step.query("ROLLBACK");
    return step.query("UPDATE tally SET n = $1", before + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
}

TEST_F(SharedRows, AHangingCallHoldsUpOtherRunsOnlyForAWhile) {
  std::atomic<int> calls = 0;
  sell([&](Step& step, int sale) {
    if (!step.query("SELECT FROM sales WHERE id = $1", sale).empty()) return false;
    step.query("INSERT INTO sales VALUES ($1) ON CONFLICT (id) DO UPDATE SET id = excluded.id", sale);
    // Two calls have to be in progress together. Later sales come only after the first ten.
    return step.call("charge", [&](const auto&) { return ++calls > 1 || eventually([&] { return calls > 1; }); },
                     {.keeps_keys = std::chrono::hours(6)});
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT max(attempt) FROM quadrille.events"), 1) << "an idle transaction has timed out";
}

TEST_F(SharedRows, WriteAfterACallLosesNoUpdateWhereTheTableWasLeftUnlocked) {
  create(wallet_schema);
  sell([](Step& step, int sale) {
    if (sale % 4 != 0) return step.query("UPDATE wallets SET cents = cents + 1 WHERE account = 0").empty();
    step.query("INSERT INTO numbers SELECT count(*) FROM numbers");
    const auto [before] = step.query<int>("SELECT sum(cents) FROM wallets WHERE account = 0").at(0);
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    return !step.query("SELECT store(0, $1)", before + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "SELECT cents FROM wallets WHERE account = 0"), sales);
}

TEST_F(SharedRows, RollbackBetweenTwoWritesStillEnds) {
  sell([](Step& step, int sale) {
    const auto [before] = step.query<int>("SELECT n FROM tally").at(0);
    step.query("UPDATE tally SET n = $1", before + 5);
    step.query("SAVEPOINT trial");
    step.query("INSERT INTO sales VALUES ($1)", sale);
    step.query("ROLLBACK TO trial");
    return step.query("UPDATE tally SET n = $1", before + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
}

TEST_F(SharedRows, QueryWhoseResultAlwaysDiffersStillEnds) {
  sell([](Step& step, int) {
    const auto [before, noise] = step.query<int, double>("SELECT n, random() FROM tally").at(0);
    return step.query("UPDATE tally SET n = $1", before + 1).empty();
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
}

}  // namespace
}  // namespace patterns
