// Steps that need a transaction of their own, and take turns in one.
#include "ports/step_sql.hpp"
#include "postgres/postgres_store.hpp"
#include "system/patterns/scripted_sales.hpp"

#include <mutex>
#include <random>

namespace patterns {
namespace {

class LentTransaction : public ScriptedSales {
 protected:
  void SetUp() override {
    ScriptedSales::SetUp();
    create(R"(CREATE TABLE invoices (sale int PRIMARY KEY, number serial, tx bigint DEFAULT txid_current(),
                                     writer text DEFAULT current_setting('application_name'));
              CREATE TABLE wallets AS SELECT id, 0 AS n FROM generate_series(0, 99) AS id;
              GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO PUBLIC)");
  }

  /// Whether runs meet depends on the machine, so this sells in rounds until they have.
  void sell_until(const std::function<bool()>& is_enough, const Code& code, int instances = 1) {
    constexpr int round = 24;
    constexpr int single_sales = 3;
    Scripted service;
    service.on_charge = code;
    std::list<Runtime> runtimes;
    for (int instance = 0; instance < instances; ++instance)
      runtimes.emplace_front(service, settings_of(instance, embedded::free_port())).start();
    const auto end_of_patience = std::chrono::steady_clock::now() + std::chrono::seconds(100);
    const auto sell_together = [&](int count) {
      std::vector<std::jthread> clients;
      for (const int end = sold_ + count; sold_ < end; ++sold_)
        clients.emplace_back(
            [&runtime = *std::next(runtimes.begin(), sold_ % instances), sale = sold_] { submit(runtime, sale); });
      return records("kiosk", "Charged|Declined", sold_);
    };
    while (!is_enough()) {
      ASSERT_LT(std::chrono::steady_clock::now(), end_of_patience);
      // A step borrows only if its last run was quick, and the last run of a round is its slowest.
      for (int i = 0; i < single_sales; ++i) ASSERT_TRUE(sell_together(1)) << runtimes.front().failure();
      ASSERT_TRUE(sell_together(round - single_sales)) << runtimes.front().failure();
    }
  }

  struct Invoice {
    int number;
    bool is_borrower;  ///< another sale has written in this transaction before
  };
  Invoice write_invoice(Step& step, int sale) {
    const auto [number, tx] =
        step.query<int, std::string>("INSERT INTO invoices VALUES ($1) RETURNING number, tx", sale).at(0);
    const std::scoped_lock lock(mutex_);
    return {number, !transactions_.insert(tx).second};
  }
  [[nodiscard]] std::int64_t shared_commits() {
    return sql("kiosk", "SELECT count(*) - count(DISTINCT tx) FROM invoices");
  }

  int sold_ = 0;
  std::mutex mutex_;
  std::set<std::string> transactions_;
};

TEST_F(LentTransaction, StepsWithReturningAndRowLocksShareCommits) {
  sell_until([&] { return shared_commits() >= 20; },
             [&](Step& step, int sale) {
               write_invoice(step, sale);
               const auto [n] = step.query<int>("SELECT n FROM wallets WHERE id = $1 FOR UPDATE", sale % 2).at(0);
               return step.query("UPDATE wallets SET n = $2 WHERE id = $1", sale % 2, n + 1).empty();
             });
  EXPECT_EQ(sql("kiosk", "SELECT sum(n) FROM wallets"), sold_);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM invoices"), sold_);
  EXPECT_EQ(sql("kiosk",
                "SELECT count(*) FROM quadrille.events e JOIN quadrille.events cause ON cause.id::text = "
                "e.causation_id WHERE e.recorded_at < cause.recorded_at - interval '5 ms'"),
            0);
}

TEST_F(LentTransaction, AHistoryWithOneRowForEachTransactionSeesEachStep) {
  create(R"(CREATE TABLE history (tx bigint PRIMARY KEY);
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS
              'BEGIN INSERT INTO history VALUES (txid_current()) ON CONFLICT DO NOTHING; RETURN NULL; END';
            CREATE TRIGGER keep AFTER INSERT ON sales FOR EACH ROW EXECUTE FUNCTION keep())");
  sell([](Step& step, int sale) {
    step.query(sale % 2 == 0 ? "INSERT INTO sales VALUES ($1)" : "INSERT INTO sales VALUES ($1) RETURNING id", sale);
    return true;
  });
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM history"), sales);
}

TEST_F(LentTransaction, AnUpsertOnTheTimeOfItsTransactionKeepsEachStepsRow) {
  create(
      "CREATE TABLE history (at timestamptz DEFAULT now(), tx bigint DEFAULT txid_current(), sale int, UNIQUE (at, "
      "tx))");
  sell([](Step& step, int sale) {
    const std::string upsert = "INSERT INTO history (sale) VALUES ($1) ON CONFLICT DO NOTHING";
    step.query(sale % 2 == 0 ? upsert : upsert + " RETURNING sale", sale);
    return true;
  });
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM history"), sales);
}

TEST_F(LentTransaction, EachStepOfAnAggregateGetsALaterTimeThanTheOneBefore) {
  create(R"(CREATE TABLE ledger (balance int, at timestamptz DEFAULT now()); INSERT INTO ledger VALUES (0);
            CREATE TABLE visits (at timestamptz))");
  struct Returns : Scripted {
    kiosk::Returned take_back(const kiosk::ReturnItem& item, Step& step) override {
      step.query(item.id() == "by default"
                     ? "INSERT INTO ledger SELECT balance + 1 FROM ledger ORDER BY at DESC LIMIT 1"
                     : "INSERT INTO visits VALUES (now())");
      return {};
    }
  } service;
  Runtime runtime(service, settings_of(0, embedded::free_port()));
  runtime.start();
  constexpr int steps = 30;
  for (const std::string id : {"by default", "by call"}) {
    std::vector<std::jthread> clients;
    for (int n = 0; n < steps; ++n)
      clients.emplace_back([&, n] {
        EXPECT_TRUE(eventually([&] {
          try {
            runtime.submit("TakeBack", make<kiosk::ReturnItem>("id: '" + id + "'"), id + std::to_string(n));
            return true;
          } catch (const CommandRefused&) {
            return false;
          }
        }));
      });
  }
  EXPECT_EQ(sql("kiosk", "SELECT max(balance) FROM ledger"), steps);
  EXPECT_EQ(sql("kiosk", "SELECT count(DISTINCT at) FROM visits"), steps);
}

TEST_F(LentTransaction, OnlySqlThatTestsTheTimeOrIdOfItsTransactionSharesNoCommit) {
  create(R"(CREATE FUNCTION utc() RETURNS timestamp STABLE LANGUAGE sql AS $$SELECT now() AT TIME ZONE 'utc'$$;
            CREATE TABLE by_default (id int, at timestamptz DEFAULT current_timestamp, PRIMARY KEY (id, at));
            CREATE TABLE by_function (id int, at timestamp UNIQUE DEFAULT utc());
            CREATE TABLE by_id (id int, tx xid8 DEFAULT pg_current_xact_id());
            CREATE UNIQUE INDEX ON by_id ((tx::text));
            CREATE TABLE by_value (id int, at timestamptz UNIQUE);
            CREATE TABLE by_clock (id int, at timestamptz UNIQUE DEFAULT clock_timestamp());
            CREATE TABLE by_day (day date PRIMARY KEY DEFAULT current_date, n int);
            CREATE TABLE parts (id int, at timestamptz DEFAULT now()) PARTITION BY HASH (id);
            CREATE TABLE part PARTITION OF parts (UNIQUE (at)) FOR VALUES WITH (MODULUS 1, REMAINDER 0);
            CREATE VIEW recent AS SELECT * FROM by_default;
            CREATE VIEW newest AS SELECT id FROM by_default ORDER BY at DESC LIMIT 1;
            CREATE VIEW first_value AS SELECT id FROM by_value WHERE at = (SELECT min(at) FROM by_value);
            CREATE FUNCTION newest_id() RETURNS int STABLE LANGUAGE sql
              RETURN (SELECT id FROM by_default ORDER BY at DESC LIMIT 1);
            CREATE FUNCTION times() RETURNS TABLE (n int, t timestamptz) STABLE LANGUAGE sql AS
              'SELECT id, at FROM by_default';
            CREATE TABLE coupons (id int PRIMARY KEY, made timestamptz DEFAULT now(), used timestamptz, ends timestamptz);
            CREATE FUNCTION merges() RETURNS trigger LANGUAGE plpgsql AS
              'BEGIN INSERT INTO by_default VALUES (1); RETURN NULL; EXCEPTION WHEN others THEN RETURN NULL; END';
            CREATE TRIGGER merges AFTER INSERT ON sales FOR EACH ROW EXECUTE FUNCTION merges();
            CREATE FUNCTION once() RETURNS trigger LANGUAGE plpgsql AS 'DECLARE t timestamptz := now(); BEGIN
              IF NOT EXISTS (SELECT FROM by_value WHERE at = t) THEN INSERT INTO by_value VALUES (1, t); END IF;
              RETURN NULL; END';
            CREATE TRIGGER once AFTER INSERT ON tally FOR EACH ROW EXECUTE FUNCTION once())");
  const auto store = postgres::connect({.url = system_->service_url("kiosk")});
  for (const char* alone : {
           "INSERT INTO by_default VALUES ($1) ON CONFLICT DO NOTHING",
           "INSERT INTO by_function VALUES ($1) ON CONFLICT (at) DO UPDATE SET id = $1",
           "INSERT INTO by_id VALUES ($1) ON CONFLICT DO NOTHING",
           "INSERT INTO by_value VALUES ($1, pg_catalog.now()) ON CONFLICT DO NOTHING",
           "INSERT INTO parts VALUES ($1) ON CONFLICT DO NOTHING",
           "INSERT INTO recent VALUES ($1) ON CONFLICT DO NOTHING",
           "INSERT INTO wallets VALUES (txid_current()) ON CONFLICT DO NOTHING",
           "INSERT INTO by_value SELECT id, used FROM coupons WHERE id = $1 ON CONFLICT DO NOTHING",
           "UPDATE coupons SET id = $1 WHERE id IN (SELECT id FROM wallets ORDER BY n) AND used <> now()",
           "UPDATE by_value SET id = id + 1 WHERE id = $1 AND at = (SELECT max(at) FROM by_value WHERE id = $1)",
           "DELETE FROM coupons WHERE now() = used",
           "INSERT INTO by_default SELECT id + 1 FROM by_default ORDER BY at DESC LIMIT 1",
           "SELECT id FROM coupons c ORDER BY ends IS NULL, c.made DESC LIMIT 1 FOR UPDATE",
           "UPDATE first_value SET id = $1",
           "INSERT INTO sales VALUES ($1)",
           "INSERT INTO tally VALUES ($1)",
       }) {
    const auto effects = store->inspect(alone, true);
    EXPECT_FALSE(effects.is_plain || effects.is_contained) << alone;
  }
  for (const char* shared : {
           "INSERT INTO by_default VALUES ($1)",  // a conflict fails it, and it then runs alone
           "INSERT INTO by_clock VALUES ($1)",
           "INSERT INTO part VALUES ($1)",
           "UPDATE coupons SET used = now() WHERE ends = $1 AND now() BETWEEN made AND ends",
           "DELETE FROM coupons WHERE id IN (SELECT id FROM coupons WHERE ends < now() OR made >= now() - "
           "$1::interval)",
           "INSERT INTO by_day (n) VALUES (1) ON CONFLICT (day) DO UPDATE SET n = by_day.n + 1",
           "INSERT INTO invoices VALUES ($1) ON CONFLICT DO NOTHING",
           "INSERT INTO coupons VALUES ($1) ON CONFLICT (id) DO UPDATE SET used = now()",
           "UPDATE coupons SET used = now() WHERE id = $1 AND used IS NULL AND ends > now() AND made <= now()",
       }) {
    const auto effects = store->inspect(shared, true);
    EXPECT_TRUE(effects.is_plain && effects.is_contained) << shared;
  }
  const auto with_parameter = store->inspect("INSERT INTO by_value VALUES ($1, $2) ON CONFLICT DO NOTHING", true);
  EXPECT_TRUE(with_parameter.is_plain);
  EXPECT_FALSE(with_parameter.is_contained);
  for (const char* latest : {
           "SELECT id FROM by_default ORDER BY at DESC LIMIT 1",
           "SELECT id, at FROM by_default ORDER BY 2 DESC LIMIT 1",
           "SELECT id, at AS t FROM by_default ORDER BY t DESC LIMIT 1",
           "SELECT * FROM by_default ORDER BY 2 DESC LIMIT 1",
           "SELECT max(at) FROM by_default",
           "SELECT n FROM times() ORDER BY t DESC LIMIT 1",
           "SELECT id FROM newest",
           "SELECT newest_id()",
       }) {
    const auto effects = store->inspect(latest, true);
    EXPECT_TRUE(effects.is_plain) << latest;
    EXPECT_FALSE(effects.is_contained) << latest;
  }
  for (const char* without_time : {
           "SELECT id FROM coupons WHERE id = ANY ($1) ORDER BY id FOR UPDATE",
           "SELECT * FROM coupons WHERE id = $1 FOR UPDATE",
           "SELECT * FROM wallets ORDER BY 2 FOR UPDATE",
           "SELECT max(id) FROM coupons",
       })
    EXPECT_TRUE(store->inspect(without_time, true).is_contained) << without_time;
}

TEST_F(LentTransaction, ARunWithACaughtErrorOrManyDeferredWritesBorrowsNone) {
  sell_until([&] { return shared_commits() >= 40; },
             [&](Step& step, int sale) {
               const bool catches = sale % 12 == 5;
               const int writes = sale % 12 == 11 ? 10 : 1;
               if (catches) try {
                   step.query("SELECT 1 / n FROM wallets");
                 } catch (const SqlError& error) {
                   EXPECT_EQ(error.sqlstate(), "22012");
                 }
               for (int n = 0; n < writes; ++n) step.query("INSERT INTO tally VALUES (1)");
               const bool is_borrower = write_invoice(step, sale).is_borrower;
               EXPECT_FALSE(is_borrower && (catches || writes > 1)) << sale;
               return true;
             });
  EXPECT_EQ(sql("kiosk", "SELECT sum(n) FROM tally"), sold_ + 9 * (sold_ / 12));
}

TEST_F(LentTransaction, NoBorrowerCommitsIfOneHasLostItsKey) {
  std::atomic<int> lost_number = 0;
  sell_until(
      [&] { return lost_number != 0; },
      [&](Step& step, int sale) {
        const auto invoice = write_invoice(step, sale);
        if (int none = 0; !invoice.is_borrower || !lost_number.compare_exchange_strong(none, invoice.number))
          return true;
        pqxx::connection other(system_->owner_url("kiosk"));
        pqxx::nontransaction(other).exec("DELETE FROM quadrille.attempts WHERE key = '" + std::to_string(sale) + "'");
        return true;
      });
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM invoices WHERE number = " + std::to_string(lost_number)), 0);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM invoices"), sold_);
  EXPECT_EQ(events("kiosk", "Charged"), sold_);
}

TEST_F(LentTransaction, WhateverABorrowerDoesConcernsOnlyItsOwnSale) {
  enum Trouble : std::uint8_t { refuses, catches, throws, hangs, waits_for_lock, is_slow, sets, calls, none };
  create("CREATE FUNCTION for_ever() RETURNS int STABLE LANGUAGE sql AS 'SELECT 1 FROM pg_sleep(1000)'");
  pqxx::connection other(system_->owner_url("kiosk"));
  pqxx::work holder(other);
  holder.exec("SELECT FROM wallets WHERE id = 99 FOR UPDATE");

  std::mt19937 random(7);
  std::vector<Trouble> left;
  for (int i = 0; i < 2 * none; ++i) left.push_back(static_cast<Trouble>(i % none));
  std::ranges::shuffle(left, random);
  std::map<int, Trouble> troubles;
  std::map<int, std::vector<int>> called;
  // A sale keeps its trouble in later runs. The second value is true in the first run with it.
  const auto draw = [&](int sale, bool is_borrower) -> std::pair<Trouble, bool> {
    const std::scoped_lock lock(mutex_);
    if (troubles.contains(sale)) return {troubles.at(sale), false};
    if (!is_borrower || left.empty() || random() % 2 == 0) return {none, false};
    troubles[sale] = left.back();
    left.pop_back();
    return {troubles.at(sale), true};
  };
  const auto code = [&](Step& step, int sale) {
    const auto invoice = write_invoice(step, sale);
    const auto [n] = step.query<int>("SELECT n FROM wallets WHERE id = $1 FOR UPDATE", sale % 7).at(0);
    step.query("UPDATE wallets SET n = $2 WHERE id = $1", sale % 7, n + 1);
    const auto [trouble, is_first] = draw(sale, invoice.is_borrower);
    if (trouble == refuses) {
      step.undo_sql();
      return false;
    }
    if (trouble == catches) try {
        step.query("INSERT INTO invoices VALUES ($1)", sale);
      } catch (const SqlError&) {
        return true;
      }
    if (trouble == sets) step.query("SET LOCAL application_name = 'leaked'");
    if (trouble == calls)
      step.call("send " + std::to_string(invoice.number),
                [&](const auto&) {
                  const std::scoped_lock lock(mutex_);
                  called[sale].push_back(invoice.number);
                },
                {.keeps_keys = std::chrono::hours(6)});
    if (!is_first) return true;
    if (trouble == throws) throw Error(Disposition::park, "it may be due to a row that never commits");
    if (trouble == hangs) std::this_thread::sleep_for(std::chrono::milliseconds(300));
    if (trouble == waits_for_lock) step.query("SELECT n FROM wallets WHERE id = 99 FOR UPDATE");
    if (trouble == is_slow) step.query("SELECT for_ever() FROM tally");
    return true;
  };
  const auto is_done = [&] {
    const std::scoped_lock lock(mutex_);
    return left.empty();
  };
  sell_until(is_done, code, 2);

  const auto charged = sold_ - 2;
  EXPECT_EQ(events("kiosk", "Charged"), charged);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM invoices"), charged);
  EXPECT_EQ(sql("kiosk", "SELECT sum(n) FROM wallets"), charged);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM invoices WHERE writer = 'leaked'"), 0);
  for (const auto& [sale, trouble] : troubles) {
    const auto number =
        sql("kiosk", "SELECT coalesce(max(number), 0) FROM invoices WHERE sale = " + std::to_string(sale));
    EXPECT_EQ(number == 0, trouble == refuses) << "trouble " << int{trouble};
    if (trouble == calls) {
      EXPECT_EQ(called[sale], std::vector{static_cast<int>(number)});
    }
  }
}

}  // namespace
}  // namespace patterns
