// The pool of PostgreSQL servers that tools/test keeps for all tests.
#include "local_servers/embedded/probe.hpp"
#include "support/program.hpp"
#include "support/shared_postgres.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <cstdlib>
#include <fstream>

namespace quadrille {
namespace {

class SharedServers : public ::testing::Test {
 protected:
  SharedServers() {
    if (const char* outer = std::getenv(support::shared_servers_variable)) outer_ = outer;
  }
  ~SharedServers() override {
    std::ofstream(folder_.path() / "stop").flush();
    EXPECT_EQ(keeper_.wait(std::chrono::seconds(60)), 7) << "the exit code of the command";
    if (outer_.empty())
      unsetenv(support::shared_servers_variable);
    else
      setenv(support::shared_servers_variable, outer_.c_str(), 1);
  }

  /// The pool's only server.
  std::shared_ptr<embedded::PostgresServer> lease() {
    const auto pool = folder_.path() / "pool";
    EXPECT_TRUE(embedded::await([&] { return std::filesystem::exists(pool / "0/ready"); }, std::chrono::seconds(60)));
    setenv(support::shared_servers_variable, pool.c_str(), 1);
    return support::lease_postgres();
  }

  static std::string psql(const embedded::PostgresServer& server, const std::string& statement) {
    return run({"psql", "-XAtq", "-d", server.conninfo("postgres"), "-c", statement}, {{"LC_ALL", "C"}}).output;
  }

 private:
  std::string outer_;
  embedded::TemporaryFolder folder_;
  embedded::ChildProcess keeper_{{.arguments = {binaries() / "with-shared-servers", "1", "sh", "-c",
                                                "ln -s \"$QUADRILLE_TEST_SERVERS\" pool; while [ -d \"$PWD\" ] && [ ! "
                                                "-e stop ]; do sleep 0.1; done; exit 7"},
                                  .directory = folder_.path()}};
};

TEST_F(SharedServers, NextTestGetsTheSameServerWithoutWhatTheLastOneCreated) {
  auto server = lease();
  const auto process = server->pid();
  EXPECT_EQ(psql(*server, "CREATE ROLE left_over"), "");
  EXPECT_EQ(psql(*server, "CREATE DATABASE left_over OWNER left_over"), "");
  EXPECT_NE(support::lease_postgres()->pid(), process) << "a leased server is not handed out twice";
  server.reset();
  server = lease();
  EXPECT_EQ(server->pid(), process);
  EXPECT_EQ(psql(*server,
                 "SELECT 1 FROM pg_roles WHERE rolname = 'left_over' UNION SELECT 1 FROM pg_database WHERE datname = "
                 "'left_over'"),
            "");
}

TEST_F(SharedServers, KilledOrReconfiguredServerIsReplaced) {
  lease()->kill();
  EXPECT_EQ(psql(*lease(), "ALTER SYSTEM SET work_mem = '77MB'"), "");
  EXPECT_EQ(psql(*lease(), "SELECT count(*) FROM pg_file_settings WHERE name = 'work_mem'"), "0\n");
}

TEST(TestServers, KeepSharedMemoryInTheirFolderWhereItIsRemovedAfterAKill) {
  const auto server = support::lease_postgres();
  pqxx::connection connection(server->conninfo("postgres"));
  EXPECT_FALSE(pqxx::nontransaction(connection).exec("SELECT pg_ls_dir('pg_dynshmem')").empty());
}

TEST(GeneratedPasswords, NeedOneIterationAndStillKeepOthersOut) {
  const support::TemporaryDatabase database;
  for (const auto& url : {database.owner_url(), database.service_url()}) {
    EXPECT_NO_THROW(pqxx::connection{url});
    EXPECT_THROW(pqxx::connection{url + "0"}, pqxx::broken_connection);
  }
  pqxx::connection owner(database.owner_url());
  EXPECT_EQ(pqxx::nontransaction(owner)
                .exec("SELECT count(*) FROM pg_authid WHERE rolpassword LIKE 'SCRAM-SHA-256$1:%'")[0][0]
                .as<int>(),
            2);
}

}  // namespace
}  // namespace quadrille
