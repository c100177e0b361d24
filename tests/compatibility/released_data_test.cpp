// The current programs open and continue the data that a released version stored.
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/postgres_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/program.hpp"

#include <gtest/gtest.h>

#include <array>
#include <fstream>
#include <stdexcept>

namespace quadrille {
namespace {

const std::array<std::string, 4> participants{"order", "payment", "inventory", "shipping"};

std::string released(const std::string& file) { return root() / "tests/compatibility/released/1" / file; }

std::string output_of(const Answer& answer) {
  if (answer.exit_code != 0)
    throw std::runtime_error("exit code " + std::to_string(answer.exit_code) + ":\n" + answer.output);
  return answer.output;
}

TEST(ReleasedFiles, ArchiveIsIntactAndHasAllEvents) {
  output_of(tool({"archive", "verify", released("shop.qarc")}));
  const auto summary = output_of(tool({"archive", "show", released("shop.qarc")}));
  EXPECT_NE(summary.find("128"), std::string::npos) << summary;
}

TEST(ReleasedFiles, CaseOpensAndRerunsWithTheSameOutcomes) {
  const auto timeline = output_of(tool({"case", "show", released("cancelled.case")}));
  EXPECT_NE(timeline.find("OrderRejected"), std::string::npos) << timeline;
  for (const std::string name : {"order", "payment"}) {
    const auto rerun = tool({"case", "run", released("cancelled.case"), "--participant",
                             name + "=" + (binaries() / ("shop-" + name)).string()});
    EXPECT_EQ(rerun.exit_code, 0) << rerun.output;
  }
}

class ReleasedShop : public ::testing::Test {
 protected:
  ReleasedShop() {
    std::ofstream(folder_.path() / "password") << password;
    load("postgres", "roles.sql");
    for (const auto& name : participants) {
      sql("postgres", "CREATE DATABASE \"" + name + "\"");
      load(name, name + ".sql.gz");
      // Makes the run independent of the date: retries are due, leases have expired, and no timeout races the steps.
      sql(name,
          "UPDATE quadrille.deadlines SET due_at = now() + interval '1 day';"
          "UPDATE quadrille.holds SET expires_at = now() + interval '1 day';"
          "UPDATE quadrille.leases SET expires_at = now();"
          "UPDATE quadrille.waiting SET due_at = now()");
    }
    sql("postgres", "CREATE DATABASE tracker OWNER tracker");
    sql("postgres", std::string("ALTER ROLE tracker PASSWORD '") + password + "'");
    load("tracker", "tracker.sql.gz");
  }

  std::string sql(const std::string& database, const std::string& statement) {
    return output_of(run({"psql", "-XAtq", "-d", postgres_.conninfo(database), "-c", statement}, {{"LC_ALL", "C"}}));
  }

  void migrate(const std::string& name) {
    output_of(tool({"migrate", "--database-url", postgres_.conninfo(name), "--service-role", name,
                    "--service-password-file", folder_.path() / "password"}));
  }

  void start(const std::string& name, std::vector<std::string> arguments) {
    programs_.emplace_back(
        embedded::Command{.arguments = std::move(arguments),
                          .environment = {{"QUADRILLE_NATS_URL", nats_.url()},
                                          {"QUADRILLE_DATABASE_URL", postgres_.conninfo(name, name, password)}},
                          .output = folder_.path() / "log"});
  }

  std::string count_events(const std::string& database, const std::string& type) {
    return sql(database, "SELECT count(*) FROM quadrille.events WHERE type LIKE '%." + type + "'");
  }

  [[nodiscard]] std::string log() const { return content(folder_.path() / "log"); }

 private:
  static constexpr const char* password = "compatibility";

  /// Skips the superuser, which exists already, and meta-commands that older psql versions lack.
  void load(const std::string& database, const std::string& dump) {
    output_of(run({"bash", "-o", "pipefail", "-c",
                   R"(zcat -f "$0" | grep -avE '^(CREATE ROLE postgres;|\\(un)?restrict )' |
                      psql -Xq1 -v ON_ERROR_STOP=1 -d "$1" -f -)",
                   released(dump), postgres_.conninfo(database)}));
  }

  static std::filesystem::path restore_jetstream(const std::filesystem::path& folder) {
    std::filesystem::create_directories(folder / "jetstream");
    output_of(run({"tar", "--no-same-owner", "-xzf", released("jetstream.tar.gz"), "-C", folder / "jetstream"}));
    // Three consumers have unacknowledged deliveries, which NATS repeats only after their stored time. Lowering the top
    // byte of that varint moves it to 1975, so the test also passes on a clock that is behind the dump.
    output_of(run(
        {"find", folder, "-name", "o.dat", "-exec", "sed", "-i", R"(s/\(\xae\xb6\xeb\xb2\)\x0d/\1\x01/)", "{}", "+"},
        {{"LC_ALL", "C"}}));
    return folder;
  }

  embedded::TemporaryFolder folder_;
  embedded::PostgresServer postgres_{{.folder = folder_.path() / "postgres"}};
  embedded::NatsServer nats_{{.folder = restore_jetstream(folder_.path() / "nats")}};
  std::vector<embedded::ChildProcess> programs_;
};

TEST_F(ReleasedShop, MigratesAndCompletesTheFiveSagasInFlight) {
  ASSERT_EQ(count_events("order", "OrderConfirmed"), "14\n");
  for (const auto& name : participants) {
    const auto* events = "SELECT id, type, category, key, version, payload FROM quadrille.events ORDER BY position";
    const auto before = sql(name, events);
    migrate(name);
    EXPECT_EQ(sql(name, events), before) << name;
  }

  const auto free_address = [] { return "127.0.0.1:" + std::to_string(embedded::free_port()); };
  for (const auto& name : participants) start(name, {binaries() / ("shop-" + name), "--http", free_address()});
  const auto tracker = free_address();
  // The tracker would otherwise delete the finished sagas once the dump is old enough.
  start("tracker", {binaries() / "quadrille-tracker", "--http", tracker, "--keep-finished", "438000h"});

  const auto eventually = [](const auto& condition) {
    return embedded::await(condition, std::chrono::seconds(90), std::chrono::milliseconds(200));
  };
  ASSERT_TRUE(eventually([&] { return count_events("order", "OrderConfirmed") == "19\n"; })) << log();
  EXPECT_EQ(count_events("order", "OrderRejected"), "4\n");
  EXPECT_EQ(count_events("payment", "PaymentCaptured"), "19\n");
  EXPECT_EQ(count_events("shipping", "ShipmentBooked"), "19\n");
  for (const auto& name : participants) EXPECT_EQ(sql(name, "SELECT count(*) FROM quadrille.holds"), "0\n") << name;

  EXPECT_TRUE(eventually([&] {
    return run({"sh", "-c", R"("$0" saga list --tracker "$1" --format json | grep -c '"state": "COMPLETED"')",
                binaries() / "quadrille", "http://" + tracker})
               .output == "19\n";
  })) << log();
}

}  // namespace
}  // namespace quadrille
