#include "adapters/servers/helpers.hpp"
#include "adapters/servers/shop.hpp"
#include "migrate/log_tailing.hpp"
#include "migrate/migrate.hpp"
#include "postgres/postgres_store.hpp"
#include "postgres/replication/tailing_source.hpp"
#include "quadrille/exit_code.hpp"
#include "support/temporary_database.hpp"

#include <cstdlib>
#include <fstream>

namespace quadrille::servers {
namespace {

class CustomPostgres : public ::testing::Test {
 protected:
  ~CustomPostgres() override {
    for (const auto* name : {"PGOPTIONS", "PGSERVICEFILE"}) unsetenv(name);
  }
  static std::string show(const std::string& url, const std::string& setting) {
    const auto store = postgres::connect({.url = url, .application_name = "test"});
    return store->begin()->sql("SHOW " + setting, {}).at(0).at(0).value_or("");
  }

  const support::TemporaryDatabase database_;
};

TEST_F(CustomPostgres, KeepsPgOptions) {
  setenv("PGOPTIONS", "-c work_mem=7MB -c statement_timeout=77s -c bytea_output=escape", 1);
  EXPECT_EQ(show(database_.service_url(), "work_mem"), "7MB");
  EXPECT_EQ(show(database_.service_url(), "statement_timeout"), "77s");
  EXPECT_EQ(show(database_.service_url(), "bytea_output"), "hex");
}

TEST_F(CustomPostgres, KeepsServiceFileSettings) {
  const embedded::TemporaryFolder folder;
  const auto file = folder.path() / "services";
  std::ofstream(file) << "[shop]\napplication_name=from-file\noptions=-c work_mem=7MB\n";
  setenv("PGSERVICEFILE", file.c_str(), 1);
  const auto url = database_.service_url() + " service=shop";
  EXPECT_EQ(show(url, "application_name"), "from-file");
  EXPECT_EQ(show(url, "work_mem"), "7MB");
  EXPECT_EQ(exit_code_of(error_of([&] { return show(url + "-misspelt", "work_mem"); })), set_up_is_wrong);
}

TEST_F(CustomPostgres, ClassifiesLoginFailuresBySqlstate) {
  sql(database_.owner_url(), "CREATE ROLE \"does not exist\" LOGIN PASSWORD 'right' CONNECTION LIMIT 0");
  const auto exit_code = [&](const std::string& password, std::chrono::milliseconds timeout) {
    const auto url = database_.owner_url() + " user='does not exist' password=" + password;
    return exit_code_of(error_of([&] { return postgres::connect({.url = url, .connect_timeout = timeout}); }));
  };
  EXPECT_EQ(exit_code("right", 1ms), server_is_away);
  EXPECT_EQ(exit_code("wrong", 60s), set_up_is_wrong);
  EXPECT_EQ(exit_code("''", 60s), set_up_is_wrong);
  EXPECT_EQ(
      exit_code_of(error_of([&] { return postgres::connect({.url = database_.service_url() + " dbname=not_yet"}); })),
      server_is_away);
}

TEST(ManagedPostgres, TailsTheLogWithoutASuperuserOrTheRoleCatalog) {
  const embedded::TemporaryFolder folder;
  const embedded::PostgresServer server({.folder = folder.path()});
  sql(server.conninfo("postgres"), "CREATE ROLE admin LOGIN CREATEROLE REPLICATION PASSWORD 'secret'");
  sql(server.conninfo("postgres"), "CREATE DATABASE shop OWNER admin");
  const auto admin = server.conninfo("shop", "admin", "secret");
  migrate::apply(admin, migrate::find(migrate::default_folder(), ""), false);
  migrate::grant_service_role(admin, "payment", "secret");
  sql(server.conninfo("shop"), "ALTER ROLE payment REPLICATION; REVOKE SELECT ON pg_roles FROM PUBLIC");
  EXPECT_NO_THROW(migrate::prepare_log_tailing(admin, "payment"));
  const postgres::PostgresSettings settings{.url = server.conninfo("shop", "payment", "secret")};
  const auto store = postgres::connect(settings);
  EXPECT_NE(postgres::tail(*store, settings, {}), nullptr);
}

TEST(ManagedPostgres, ShopRunsWithUnusualDefaults) {
  Shop shop({}, {.log_tailing = true});
  for (const auto& service : shop.system().services()) {
    std::string statements;
    for (const auto* setting : {"default_transaction_isolation = serializable", "standard_conforming_strings = off",
                                "array_nulls = off", "bytea_output = escape", "DateStyle = German", "lock_timeout = 1",
                                "TimeZone = 'Pacific/Kiritimati'", "IntervalStyle = sql_standard", "search_path = ''"})
      statements += "ALTER ROLE \"" + service.participant + "\" SET " + setting + ";";
    sql(shop.system().owner_url("order"), statements);
  }
  shop.start();
  shop.expect_orders_finish();
  const auto store = postgres::connect({.url = shop.system().service_url("order")});
  EXPECT_EQ(store->begin()->sql("SHOW transaction_isolation", {}).at(0).at(0), "read committed");
}

TEST(Slots, LagCountsAllRetainedWal) {
  const support::TemporaryDatabase database;
  migrate::prepare_log_tailing(database.owner_url(), support::TemporaryDatabase::role);
  const postgres::PostgresSettings settings{.url = database.owner_url()};
  const auto store = postgres::connect(settings);
  const auto holds_back_restart_lsn = store->begin();
  holds_back_restart_lsn->sql("CREATE TABLE uncommitted ()", {});
  sql(settings.url, "CREATE TABLE noise AS SELECT generate_series(1, 50000)");
  sql(settings.url,
      "SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM pg_replication_slots WHERE database = "
      "current_database()");
  EXPECT_GT(postgres::tail(*store, settings, {})->lag_bytes(), 1'000'000U);
}

TEST(Slots, LostSlotRaisesAndClearsItsMetric) {
  Shop shop({}, {.postgres_settings = {{"max_slot_wal_keep_size", "32MB"}}});
  const auto url = shop.system().owner_url("payment");
  migrate::prepare_log_tailing(url, "payment");
  ASSERT_TRUE(eventually([&] {
    return sql(url, "SELECT pg_switch_wal(); CHECKPOINT; SELECT wal_status FROM pg_replication_slots") == "lost";
  }));
  shop.system().start("payment");
  shop.system().await_ready("payment");
  const auto reports = [&](const std::string& series) {
    return eventually([&] { return shop.get("payment", "/metrics").find(series) != std::string::npos; });
  };
  ASSERT_TRUE(reports("relay_slot_lost{participant=\"payment\"} 1\n"));
  EXPECT_TRUE(reports("relay_slot_lag_bytes{participant=\"payment\"} 0\n"));
  migrate::prepare_log_tailing(url, "");
  EXPECT_TRUE(reports("relay_slot_lost{participant=\"payment\"} 0\n"));
}

TEST(ExitCodes, OverloadIsRestarted) {
  EXPECT_EQ(exit_code_of(Error(Disposition::retry, "disk full", ReasonClass::overload)), server_is_away);
}

}  // namespace
}  // namespace quadrille::servers
