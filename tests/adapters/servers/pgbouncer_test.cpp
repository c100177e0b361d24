#include "adapters/servers/pgbouncer.hpp"

#include "adapters/servers/helpers.hpp"
#include "adapters/servers/shop.hpp"
#include "migrate/migrate.hpp"
#include "postgres/event_copy.hpp"
#include "support/program.hpp"
#include "support/temporary_database.hpp"

#include <fstream>
#include <future>

namespace quadrille::servers {
namespace {

class Pooler : public ::testing::Test {
 protected:
  [[nodiscard]] std::string pooled(const std::string& url) const { return url + " port=" + std::to_string(port_); }

  void expect_shop_runs(const std::string& settings, bool log_tailing) const {
    dev::System::Options options{.log_tailing = log_tailing};
    for (const auto* name : {"order", "payment", "inventory", "shipping", "tracker"})
      options.postgres_through[name] = port_;
    Shop shop({}, options);
    std::vector<std::string> urls;
    for (const auto& [name, port] : options.postgres_through) urls.push_back(shop.system().service_url(name));
    const PgBouncer pooler(port_, urls, settings);
    shop.start();
    shop.system().start("payment", 1);
    shop.system().await_ready("payment", 1);
    shop.expect_orders_finish();
    for (const auto* name : {"payment", "tracker"}) {
      const auto log = content(shop.system().log(name));
      EXPECT_THAT(log, HasSubstr("behind a connection pooler"));
      EXPECT_EQ(log.find("behind a connection pooler"), log.rfind("behind a connection pooler"));
    }
    shop.system().stop_services();
  }

  /// All clients share one server session, so each sees what the others left in it.
  static constexpr const char* one_session = "pool_mode = transaction\ndefault_pool_size = 1";
  static constexpr const char* leftovers =
      "SELECT string_agg(name, ' ') FROM (SELECT name FROM pg_prepared_statements WHERE name !~ '^PGBOUNCER_' UNION "
      "SELECT pg_listening_channels() "
      "UNION SELECT locktype FROM pg_locks WHERE locktype = 'advisory' UNION SELECT name FROM pg_settings WHERE "
      "source = 'session' AND setting <> reset_val AND name <> 'application_name') AS state";
  const int port_ = embedded::free_port();
};

TEST_F(Pooler, ShopRunsInSessionMode) { expect_shop_runs("", false); }

TEST_F(Pooler, ShopRunsInTransactionMode) { expect_shop_runs("pool_mode = transaction", false); }

TEST_F(Pooler, LogTailingRelayPublishes) { expect_shop_runs("pool_mode = transaction", true); }

TEST_F(Pooler, StoreLeavesNoSessionState) {
  const support::TemporaryDatabase database;
  const PgBouncer pooler(port_, {database.service_url()}, one_session);
  const postgres::PostgresSettings settings{.url = pooled(database.service_url())};
  for (int client = 0; client < 2; ++client) {
    const auto store = postgres::connect(settings);
    EXPECT_EQ(store->begin()->sql("SHOW statement_timeout", {}).at(0).at(0), "30s");
    for (int poll = 0; poll < 3; ++poll) EXPECT_TRUE(store->await_ring(60s));
    postgres::copy_events(settings, [](const Event&) {});
    EXPECT_EQ(sql(settings.url, leftovers), "");
  }
}

TEST_F(Pooler, StatementsArePreparedIfThePoolerCarriesThem) {
  const support::TemporaryDatabase database;
  std::optional<PgBouncer> pooler;
  bool carries = true;
  try {
    pooler.emplace(port_, std::vector{database.service_url()},
                   std::string(one_session) + "\nmax_prepared_statements = 100");
  } catch (const std::runtime_error&) {
    carries = false;  // before 1.21
    pooler.emplace(port_, std::vector{database.service_url()}, one_session);
  }
  for (int client = 0; client < 2; ++client) {
    const auto store = postgres::connect({.url = pooled(database.service_url())});
    {
      const auto failed = store->begin();
      EXPECT_THROW(failed->sql("SELECT 1 / 0", {}), Error);
      EXPECT_THROW(static_cast<void>(failed->outbox().oldest(1)), Error);
    }
    EXPECT_TRUE(store->begin()->outbox().oldest(1).empty());
    EXPECT_EQ(store->begin()->sql("SELECT FROM pg_prepared_statements WHERE statement ~ 'outbox'", {}).size(),
              carries ? 1U : 0U);
  }
}

TEST_F(Pooler, DeclaredSessionModePreparesAndListens) {
  const support::TemporaryDatabase database;
  const PgBouncer pooler(port_, {database.service_url()}, "");
  const auto store = postgres::connect({.url = pooled(database.service_url()), .pooling = Pooling::session});
  EXPECT_FALSE(store->begin()->sql("SELECT name FROM pg_prepared_statements", {}).empty());
  EXPECT_TRUE(store->await_ring(1ms));
  EXPECT_FALSE(store->await_ring(100ms));
  store->ring();
  EXPECT_TRUE(eventually([&] { return store->await_ring(100ms); }));
}

TEST_F(Pooler, ConcurrentMigrationsLeaveNoSessionState) {
  sql(support::postgres().conninfo("postgres"), "CREATE DATABASE pooled");
  const auto direct = support::postgres().conninfo("pooled");
  const PgBouncer pooler(port_, {direct}, one_session);
  const embedded::TemporaryFolder folder;
  std::filesystem::create_directory(folder.path() / "own");
  std::ofstream(folder.path() / "own/0001.sql") << "SET work_mem = '7MB'; CREATE TABLE notes ();";
  const auto migrations = migrate::find(folder.path(), "own");
  auto other = std::async(std::launch::async, [&] { return migrate::apply(pooled(direct), migrations, false); });
  const auto applied = migrate::apply(pooled(direct), migrations, false);
  EXPECT_EQ(applied.size() + other.get().size(), migrations.size());
  std::ofstream(folder.path() / "password") << "secret\n";
  const auto result = tool({"migrate", "--database-url", pooled(direct), "--log-tailing", "--service-role", "pooled",
                            "--service-password-file", folder.path() / "password"});
  EXPECT_EQ(result.exit_code, 0) << result.output;
  EXPECT_EQ(sql(pooled(direct), leftovers), "");
}

TEST_F(Pooler, RunningProcessKeepsItsIdleTransaction) {
  const support::TemporaryDatabase database;
  const PgBouncer pooler(port_, {database.service_url()}, one_session);
  const auto wait_for_provider = [](const std::string& url) {
    const auto store = postgres::connect({.url = url, .frozen_timeout = 8s});
    const auto transaction = store->begin();
    EXPECT_EQ(transaction->sql("SHOW idle_in_transaction_session_timeout", {}).at(0).at(0), "8s");
    std::this_thread::sleep_for(9s);
    EXPECT_NO_THROW(transaction->commit());
  };
  auto direct = std::async(std::launch::async, wait_for_provider, database.service_url());
  wait_for_provider(pooled(database.service_url()));
  direct.get();
}

TEST_F(Pooler, CallStartsWhileStepsWantEveryServerConnection) {
  const support::TemporaryDatabase database;
  const PgBouncer pooler(port_, {database.service_url()}, "pool_mode = transaction\ndefault_pool_size = 2");
  const auto store = postgres::connect({.url = pooled(database.service_url())});
  const auto write_and_call = [&](const std::string& name) {
    const auto prepared = store->prepare_for_calls();
    const auto transaction = store->begin();
    EXPECT_TRUE(transaction->quantities().add(name, 1));
    std::this_thread::sleep_for(200ms);  // the others ask for their connections
    EXPECT_EQ(store->start_call({.record = {.saga_id = "saga", .name = name, .identity = name}}).name, name);
  };
  std::vector<std::future<void>> steps;
  for (const auto* name : {"a", "b", "c"}) steps.push_back(std::async(std::launch::async, write_and_call, name));
  for (auto& step : steps) step.get();
  EXPECT_EQ(store->begin()->calls().of_saga("saga", "", "").size(), 3U);
}

}  // namespace
}  // namespace quadrille::servers
