// Steps that read rows and then write them, beside a transaction of another program.
#include "system/patterns/scripted_sales.hpp"

namespace patterns {
namespace {

constexpr const char* fund_functions = R"(
  CREATE VIEW all_funds AS TABLE funds;
  CREATE TABLE entries (account text, cents bigint);
  CREATE FUNCTION fund_of(text) RETURNS bigint LANGUAGE plpgsql AS
    'BEGIN RETURN (SELECT cents FROM funds WHERE account = $1 FOR UPDATE); END';
  CREATE FUNCTION put(text, bigint) RETURNS void LANGUAGE plpgsql AS
    'BEGIN INSERT INTO funds VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents = $2; END';
  CREATE FUNCTION set_fund(text, bigint) RETURNS void LANGUAGE sql AS 'UPDATE funds SET cents = $2 WHERE account = $1';
  CREATE FUNCTION open_and_set(text, bigint) RETURNS void LANGUAGE plpgsql AS
    'BEGIN INSERT INTO funds VALUES ($1, 0) ON CONFLICT DO NOTHING; PERFORM set_fund($1, $2); END';
  CREATE FUNCTION insert_or_set(text, bigint) RETURNS void LANGUAGE plpgsql AS
    'BEGIN INSERT INTO funds VALUES ($1, $2); EXCEPTION WHEN unique_violation THEN PERFORM set_fund($1, $2); END';
  CREATE FUNCTION put_twice(text, bigint) RETURNS void LANGUAGE sql AS 'SELECT put($1, 0); SELECT put($1, $2)';
  CREATE FUNCTION enter() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM put(NEW.account, NEW.cents); RETURN NULL; END';
  CREATE TRIGGER enter AFTER INSERT ON entries FOR EACH ROW EXECUTE FUNCTION enter();
  INSERT INTO funds VALUES ('imported', 0))";

constexpr const char* keyed_funds = "CREATE TABLE funds (account text PRIMARY KEY, cents bigint);";
constexpr const char* read_fund = "SELECT cents FROM funds WHERE account = $1";
constexpr const char* sum_fund = "SELECT sum(cents) FROM funds WHERE account = $1";
constexpr const char* upsert_fund = "INSERT INTO funds VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents = $2";
constexpr const char* update_fund = "UPDATE funds SET cents = $2 WHERE account = $1";
constexpr const char* sum_computed_fund = "SELECT sum(cents) FROM funds WHERE account = lower($1)";
constexpr const char* put_computed_fund = "SELECT put(lower($1), $2)";

constexpr std::array fund_reads{read_fund,
                                sum_fund,
                                "SELECT cents FROM funds WHERE account = $1 AND cents > 0",
                                "SELECT cents FROM funds WHERE account = $1 FOR UPDATE",
                                "SELECT sum(cents), random() FROM funds WHERE account = $1",
                                "SELECT fund_of($1)"};
constexpr std::array fund_upserts{
    upsert_fund,
    "INSERT INTO funds AS f VALUES (lower($1), $2) ON CONFLICT (account) DO UPDATE SET cents = $2 RETURNING f.cents;",
    "SELECT put($1, $2)",
    "INSERT INTO entries VALUES ($1, $2)",
    "SELECT open_and_set($1, $2)",
    "SELECT insert_or_set($1, $2)",
    "SELECT put_twice($1, $2)"};

/// An import has changed the row `imported`, and stays open.
class OutsideWriter : public ScriptedSales {
 protected:
  void open(const std::string& table, const std::string& grants = "") {
    create(table + fund_functions);
    if (!grants.empty()) sql("kiosk", "REVOKE ALL ON funds FROM PUBLIC; GRANT " + grants + " ON funds TO PUBLIC");
    import_ = std::make_unique<pqxx::connection>(system_->owner_url("kiosk"));
    rival_ = std::make_unique<pqxx::connection>(system_->owner_url("kiosk"));
    send(*import_, "BEGIN; UPDATE funds SET cents = 7 WHERE account = 'imported'");
    service_.on_charge = [this](Step& step, int sale) { return codes_.at(sale)(step, sale); };
    runtime_ = std::make_unique<Runtime>(service_, settings_of(0, embedded::free_port()));
    runtime_->start();
  }
  static void send(pqxx::connection& connection, const std::string& text) {
    pqxx::nontransaction(connection).exec(text);
  }

  void begin_sale(Code code) {
    codes_.at(sold_) = std::move(code);
    submit(*runtime_, sold_++);
  }
  bool all_are_charged() { return records("kiosk", "Charged", sold_); }
  std::int64_t cents_of(const std::string& account) {
    return sql("kiosk", "SELECT cents FROM funds WHERE account = '" + account + "'");
  }
  static Code adding_one(const std::string& read, const std::string& write, const std::string& account) {
    return [=](Step& step, int) {
      const auto rows = step.sql(read, std::vector{account});
      const auto before = rows.empty() ? 0 : std::stoi(rows[0][0].value_or("0"));
      step.sql(write, std::vector{account, std::to_string(before + 1)});
      return true;
    };
  }

  /// A rival makes its change, and commits once the step waits for it.
  void race(const std::string& change, Code code, const std::string& isolation = "READ COMMITTED") {
    send(*rival_, "BEGIN ISOLATION LEVEL " + isolation + "; " + change);
    begin_sale(std::move(code));
    const auto waiting = "SELECT count(*) FROM pg_locks WHERE NOT granted AND " + std::to_string(rival_->backendpid()) +
                         " = ANY(pg_blocking_pids(pid))";
    ASSERT_TRUE(eventually([&] { return sql("kiosk", waiting) > 0; }));
    send(*rival_, "COMMIT");
    ASSERT_TRUE(all_are_charged());
  }
  void expect_both_updates(const std::string& read, const std::string& write, bool has_row) {
    if (HasFatalFailure()) return;
    SCOPED_TRACE(read + "; " + write + (has_row ? "" : "; without a row"));
    const auto account = "a" + std::to_string(sold_);
    const auto insert = "INSERT INTO funds VALUES ('" + account + "', 0);";
    if (has_row) sql("kiosk", insert);
    // PostgreSQL reports the insert of any other rival as a unique violation, and goes on hiding its row.
    const bool catches_insert = !has_row && write.contains("insert_or_set");
    race((has_row ? "" : insert) + "UPDATE funds SET cents = 100 WHERE account = '" + account + "'",
         adding_one(read, write, account), catches_insert ? "SERIALIZABLE" : "READ COMMITTED");
    EXPECT_EQ(cents_of(account), 101);
  }

  /// A rival adds to the row up to 300 times, and commits to another table without a pause.
  void expect_no_loss_under_load(const Code& add_one_to_ada) {
    sql("kiosk", "INSERT INTO funds VALUES ('ada', 0); CREATE TABLE noise ()");
    int added = 0;
    std::jthread rival([&](const std::stop_token& stopping) {
      send(*rival_, "SET synchronous_commit = off");
      while (!stopping.stop_requested()) {
        for (int i = 0; i < 20; ++i) send(*rival_, "INSERT INTO noise DEFAULT VALUES");
        if (added == 300) continue;
        send(*rival_, "UPDATE funds SET cents = cents + 1 WHERE account = 'ada'");
        ++added;
      }
    });
    for (int sale = 0; sale < 20; ++sale) begin_sale(add_one_to_ada);
    EXPECT_TRUE(all_are_charged());
    rival = {};
    EXPECT_EQ(cents_of("ada"), 20 + added);
  }

  std::array<Code, 100> codes_;
  int sold_ = 0;
  Scripted service_;
  std::unique_ptr<Runtime> runtime_;
  std::unique_ptr<pqxx::connection> import_;
  std::unique_ptr<pqxx::connection> rival_;
};

TEST_F(OutsideWriter, UpsertsWaitOnlyForTheirOwnRowAndLoseNoUpdate) {
  open(keyed_funds);
  for (const auto* read : fund_reads)
    for (const auto* write : fund_upserts)
      for (const bool has_row : {false, true}) expect_both_updates(read, write, has_row);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM entries"), 2 * std::ssize(fund_reads));
}

TEST_F(OutsideWriter, PartitionedTableLosesNoUpdate) {
  open(R"(CREATE TABLE funds (account text PRIMARY KEY, cents bigint) PARTITION BY HASH (account);
          CREATE TABLE even PARTITION OF funds FOR VALUES WITH (MODULUS 2, REMAINDER 0);
          CREATE TABLE odd PARTITION OF funds FOR VALUES WITH (MODULUS 2, REMAINDER 1);)",
       "SELECT, INSERT, UPDATE (cents)");
  for (const auto* write : fund_upserts)
    for (const bool has_row : {false, true}) expect_both_updates(sum_fund, write, has_row);
}

TEST_F(OutsideWriter, RoleThatReadsSomeColumnsLosesNoUpdate) {
  open(keyed_funds, "SELECT (account, cents), INSERT, UPDATE (cents)");
  for (const auto* write : fund_upserts)
    for (const bool has_row : {false, true}) expect_both_updates(sum_fund, write, has_row);
}

TEST_F(OutsideWriter, FunctionOfARoleThatReadsSomeColumnsLosesNoUpdateUnderLoad) {
  open(keyed_funds, "SELECT (account, cents), INSERT, UPDATE (cents)");
  expect_no_loss_under_load(adding_one(sum_fund, "SELECT put($1, $2)", "ada"));
}

TEST_F(OutsideWriter, ComputedKeyAfterAnotherWriteLosesNoUpdateUnderLoad) {
  open(keyed_funds);
  expect_no_loss_under_load([](Step& step, int sale) {
    adding_one(sum_computed_fund, put_computed_fund, "BOB")(step, sale);
    return adding_one(sum_computed_fund, put_computed_fund, "ADA")(step, sale);
  });
  EXPECT_EQ(cents_of("bob"), 20);
}

TEST_F(OutsideWriter, ComputedKeyAfterAQueryOfOwnWritesLosesNoUpdateUnderLoad) {
  open(std::string(keyed_funds) + "CREATE TABLE picks (account text); GRANT ALL ON picks TO PUBLIC;");
  expect_no_loss_under_load([](Step& step, int sale) {
    step.query("INSERT INTO picks VALUES ('ada')");
    adding_one("SELECT sum(cents) FROM funds JOIN picks USING (account) WHERE account = lower($1)", put_computed_fund,
               "ADA")(step, sale);
    step.query("DELETE FROM picks");
    return true;
  });
}

TEST_F(OutsideWriter, ComputedKeyUnderRowSecurityLosesNoUpdateUnderLoad) {
  open(std::string(keyed_funds) + R"(ALTER TABLE funds ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON funds USING (account = current_setting('shop.account', true));)");
  expect_no_loss_under_load([](Step& step, int sale) {
    step.query(sale % 2 == 0 ? "SET LOCAL shop.account = 'ada'" : "SELECT set_config('shop.account', 'ada', true)");
    return adding_one(sum_computed_fund, put_computed_fund, "ADA")(step, sale);
  });
}

TEST_F(OutsideWriter, LaterUpsertAfterACallInATransactionLosesNoUpdate) {
  open(keyed_funds);
  sql("kiosk", "INSERT INTO funds VALUES ('ada', 0), ('bob', 0)");
  race("UPDATE funds SET cents = 100 WHERE account = 'bob'", [](Step& step, int) {
    step.query("SAVEPOINT opening");
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    for (const auto& [account, cents] : step.query<std::string, int>(
             "SELECT account, sum(cents) FROM funds WHERE account < 'c' GROUP BY account ORDER BY account")) {
      step.query(upsert_fund, account, cents + 1);
      step.query(sum_fund, account);
    }
    return true;
  });
  EXPECT_EQ(cents_of("bob"), 101);
}

TEST_F(OutsideWriter, TableWithoutAKeyLosesNoUpdate) {
  open("CREATE TABLE funds (account text, cents bigint);");
  for (const auto* read : {sum_fund, fund_reads[4]})
    for (const auto* write :
         {update_fund, "SELECT set_fund($1, $2)", "UPDATE all_funds SET cents = $2 WHERE account = $1",
          "WITH old AS (DELETE FROM funds WHERE account = $1) INSERT INTO funds VALUES ($1, $2)"})
      expect_both_updates(read, write, true);
}

TEST_F(OutsideWriter, UpsertDoesNotBringBackABalanceThatASerializableRivalHasDeleted) {
  open(keyed_funds);
  sql("kiosk", "INSERT INTO funds VALUES ('ada', 100)");
  race("DELETE FROM funds WHERE account = 'ada'", adding_one(sum_fund, upsert_fund, "ada"), "SERIALIZABLE");
  EXPECT_EQ(cents_of("ada"), 1);

  sql("kiosk", "INSERT INTO funds VALUES ('bob', 100)");
  race(
      "DELETE FROM funds WHERE account = 'bob'",
      [](Step& step, int) {
        for (const auto& [account, cents] : step.query<std::string, int>(
                 "SELECT account, sum(cents) FROM funds WHERE account < 'c' GROUP BY account ORDER BY account"))
          step.query(upsert_fund, account, cents + 1);
        return true;
      },
      "SERIALIZABLE");
  EXPECT_EQ(sql("kiosk", "SELECT sum(cents) FROM funds"), 2);
}

TEST_F(OutsideWriter, UpdateAfterACaughtDuplicateFindsTheNewRow) {
  open(keyed_funds);
  const auto insert_or_add = [](Step& step, const std::string& account) {
    try {
      step.query("INSERT INTO funds VALUES ($1, 1)", account);
      return true;
    } catch (const quadrille::SqlError&) {
      return !step.query<int>("UPDATE funds SET cents = cents + 1 WHERE account = $1 RETURNING 1", account).empty();
    }
  };
  for (const bool insists : {false, true})
    for (const auto* isolation : {"READ COMMITTED", "SERIALIZABLE"}) {
      const auto account = "a" + std::to_string(sold_);
      const auto code = [=](Step& step, int) {
        step.query("SELECT n FROM tally");
        if (account != "a0") insert_or_add(step, "a0");  // a duplicate that every run sees
        while (!insert_or_add(step, account) && insists) {
        }
        return true;
      };
      ASSERT_NO_FATAL_FAILURE(race("INSERT INTO funds VALUES ('" + account + "', 100)", code, isolation));
      EXPECT_EQ(cents_of(account), 101) << isolation << (insists ? ", in a loop" : "");
    }
  EXPECT_EQ(cents_of("a0"), 104);
}

TEST_F(OutsideWriter, LoopOverManyRowsLosesNoUpdateOfALateOne) {
  open(keyed_funds);
  sql("kiosk", "INSERT INTO funds SELECT 'a' || n, 0 FROM generate_series(10, 79) n");
  for (const auto* write : {update_fund, upsert_fund})
    ASSERT_NO_FATAL_FAILURE(
        race("UPDATE funds SET cents = cents + 100 WHERE account = 'a70'", [write](Step& step, int) {
          for (const auto& [account, cents] : step.query<std::string, int>(
                   "SELECT account, sum(cents) FROM funds WHERE account < 'b' GROUP BY account ORDER BY account"))
            step.query(write, account, cents + 1);
          return true;
        }));
  EXPECT_EQ(sql("kiosk", "SELECT sum(cents) FROM funds"), 2 * (100 + 70));
}

TEST_F(OutsideWriter, RowThatAStepOnlyReadsDoesNotStopIt) {
  open(keyed_funds);
  for (int sale = 0; sale < 10; ++sale)
    begin_sale(
        adding_one("SELECT cents FROM funds WHERE account IN ($1, 'imported') ORDER BY account", upsert_fund, "ada"));
  ASSERT_TRUE(all_are_charged());
  EXPECT_EQ(cents_of("ada"), 10);
}

TEST_F(OutsideWriter, StepThatWaitsForItsRowStopsNoOther) {
  open(keyed_funds);
  begin_sale(adding_one(sum_fund, upsert_fund, "imported"));
  begin_sale(adding_one(sum_fund, upsert_fund, "ada"));
  ASSERT_TRUE(records("kiosk", "Charged", 1));
  send(*import_, "COMMIT");
  ASSERT_TRUE(all_are_charged());
  EXPECT_EQ(cents_of("imported"), 8);
}

}  // namespace
}  // namespace patterns
