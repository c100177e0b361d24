#include "adapters/servers/helpers.hpp"
#include "migrate/connect.hpp"
#include "postgres/plain_connection.hpp"
#include "postgres/postgres_store.hpp"
#include "support/tcp_link.hpp"
#include "support/temporary_database.hpp"

namespace quadrille::servers {
namespace {

TEST(SilentDatabase, IsGivenUpUnlessTheServerIsStillAtWork) {
  const support::TemporaryDatabase database;
  support::TcpLink proxy;
  proxy.lead_to(support::postgres().port());
  const postgres::PostgresSettings settings{
      .url = database.service_url() + " host=127.0.0.1 port=" + std::to_string(proxy.port()), .silence_timeout = 1s};
  const auto store = postgres::connect(settings);
  postgres::PlainConnection plain(settings);
  auto transaction = store->begin();
  EXPECT_NO_THROW(transaction->sql("SELECT pg_sleep(2.5)", {}));
  EXPECT_TRUE(store->await_ring(1ms));
  proxy.silence_existing();
  EXPECT_THAT(error_of([&] { return transaction->commit(); }).what(), HasSubstr("has not answered"));
  EXPECT_THAT(error_of([&] { plain.begin(); }).what(), HasSubstr("has not answered"));
  EXPECT_THAT(error_of([&] { return store->await_ring(1ms); }).what(), HasSubstr("connection lost"));
  transaction.reset();
  EXPECT_NO_THROW(store->begin()->sql("SELECT 1", {}));
}

TEST(SilentDatabase, EndsAMigration) {
  const support::TemporaryDatabase database;
  support::TcpLink proxy;
  proxy.lead_to(support::postgres().port());
  migrate::Connection connection(database.service_url() + " host=127.0.0.1 port=" + std::to_string(proxy.port()), 2s);
  pqxx::work work(connection);
  EXPECT_NO_THROW(work.exec("SELECT pg_sleep(4.5)"));
  proxy.silence_existing();
  EXPECT_ANY_THROW(work.exec("SELECT 1"));
}

TEST(SilentDatabase, LetsAMigrationWorkWhoseActivityIsHidden) {
  const support::TemporaryDatabase database;
  sql(database.owner_url(), "CREATE ROLE rotating LOGIN PASSWORD 'secret' IN ROLE tester");
  for (const std::string hiding :
       {"ALTER ROLE rotating SET role = tester", "ALTER ROLE rotating SET track_activities = off",
        "REVOKE SELECT ON pg_stat_activity FROM PUBLIC"}) {
    sql(database.owner_url(), hiding);
    migrate::Connection connection(database.owner_url() + " user=rotating password=secret", 1s);
    pqxx::nontransaction work(connection);
    EXPECT_NO_THROW(work.exec("SELECT pg_sleep(2.5)")) << hiding;
  }
}

TEST(RotatedLogin, DoesNotCutAStatementOfThePreviousRole) {
  const support::TemporaryDatabase database;
  sql(database.owner_url(), "CREATE ROLE successor LOGIN PASSWORD 'secret' IN ROLE tester");
  ASSERT_EQ(sql(database.service_url() + " user=successor password=secret", "SELECT session_user"), "successor");
  std::atomic<bool> is_rotated = false;
  const auto store =
      postgres::connect({.url = database.service_url(), .silence_timeout = 1s, .current_url = [&] {
                           return database.service_url() + (is_rotated ? " user=successor password=secret" : "");
                         }});
  const auto transaction = store->begin();
  transaction->sql("SELECT 1", {});
  is_rotated = true;
  EXPECT_NO_THROW(transaction->sql("SELECT pg_sleep(3)", {}));
}

TEST(RotatedLogin, AsksForARestartIfItNamesAnotherDatabase) {
  const support::TemporaryDatabase database;
  ::testing::internal::CaptureStderr();
  EXPECT_NE(
      postgres::connect({.url = database.service_url(), .current_url = [] { return "dbname=other password=hidden"; }}),
      nullptr);
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::AllOf(HasSubstr("restart the service"), Not(HasSubstr("hidden"))));
}

TEST(RefusedLogin, IsFatalOnlyAtTheStart) {
  const support::TemporaryDatabase database;
  const auto owner = database.owner_url();
  const auto right = " CONNECT ON DATABASE " + sql(owner, "SELECT quote_ident(current_database())");
  const auto store = postgres::connect({.url = database.service_url(), .silence_timeout = 1s});
  sql(owner, "REVOKE" + right + " FROM PUBLIC, tester, quadrille_service");
  EXPECT_NO_THROW(store->begin()->sql("SELECT pg_sleep(3)", {})) << "although no probe can log in";
  sql(owner,
      "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = current_database() AND usename = "
      "'tester'");
  EXPECT_EQ(error_of([&] { return store->now(); }).disposition(), Disposition::retry);
  EXPECT_EQ(error_of([&] { return postgres::connect({.url = database.service_url()}); }).disposition(),
            Disposition::stop);
  sql(owner, "GRANT" + right + " TO tester");
  EXPECT_NO_THROW(static_cast<void>(store->now()));
}

}  // namespace
}  // namespace quadrille::servers
