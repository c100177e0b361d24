// Replicas run `migrate` together. An open transaction holds each run at the statement at which they would collide.
#include "migrate/log_tailing.hpp"
#include "migrate/migrate.hpp"
#include "migrate/provision.hpp"
#include "support/eventually.hpp"
#include "support/shared_postgres.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <functional>
#include <future>
#include <vector>

namespace quadrille::migrate {
namespace {

class MigrateTogether : public ::testing::Test {
 protected:
  MigrateTogether() { count(std::string("CREATE DATABASE till TEMPLATE ") + support::migrated_template); }

  /// Returns the number of rows.
  int count(const std::string& statement) {
    pqxx::connection connection(server_->conninfo("postgres"));
    return static_cast<int>(pqxx::nontransaction(connection).exec(statement).size());
  }

  /// Commits the statement in that database when all the runs wait for a lock. Each run must succeed.
  void race(const std::string& database, const std::string& statement, int runs, const std::function<void()>& run) {
    std::vector<std::future<void>> results(static_cast<std::size_t>(runs));
    pqxx::connection connection(server_->conninfo(database));
    pqxx::work rival(connection);
    rival.exec(statement);
    for (auto& result : results) result = std::async(std::launch::async, run);
    EXPECT_TRUE(eventually([&] { return count("SELECT FROM pg_locks WHERE NOT granted") >= runs; })) << statement;
    rival.commit();
    for (auto& result : results) EXPECT_NO_THROW(result.get()) << statement;
  }

  const std::shared_ptr<embedded::PostgresServer> server_ = support::lease_postgres();
  const std::string url_ = server_->conninfo("till");
};

TEST_F(MigrateTogether, SetsUpARoleThatARunOnAnotherDatabaseChanges) {
  int round = 0;
  for (const auto* statement :
       {"CREATE ROLE till", "ALTER ROLE till PASSWORD 'other'", "GRANT quadrille_service TO till"}) {
    const auto password = "secret-" + std::to_string(++round);
    race("postgres", statement, 1, [&] { grant_service_role(url_, "till", password); });
    pqxx::connection service(server_->conninfo("till", "till", password));
    EXPECT_EQ(pqxx::nontransaction(service).exec("SELECT count(*) FROM quadrille.events").size(), 1);
    count("REVOKE quadrille_service FROM till");
  }
}

TEST_F(MigrateTogether, CreatesADatabaseOnce) {
  const auto service = server_->conninfo("stock", "stock", "secret");
  race("postgres", "LOCK pg_database IN SHARE MODE", 2,
       [&] { EXPECT_EQ(provision(service, server_->conninfo("postgres"), false).service_role, "stock"); });
}

TEST_F(MigrateTogether, PreparesLogTailingOnce) {
  count("CREATE ROLE till");
  race("till", "LOCK pg_publication IN SHARE MODE", 2, [&] { prepare_log_tailing(url_, ""); });
  race("postgres", "ALTER ROLE till LOGIN", 1, [&] { prepare_log_tailing(url_, "till"); });
  EXPECT_EQ(count("SELECT FROM pg_replication_slots WHERE database = 'till'"), 1);
  EXPECT_EQ(count("SELECT FROM pg_roles WHERE rolname = 'till' AND rolreplication"), 1);
}

}  // namespace
}  // namespace quadrille::migrate
