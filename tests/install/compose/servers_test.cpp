// The configuration of compose/ on real servers: three nats-servers and a PostgreSQL with exactly its files, its
// prepare step, and the card example with the settings of its secrets.
#include "compose_tree.hpp"
#include "core/uuid.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "local_servers/embedded/postgres_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "quadrille/error.hpp"
#include "support/places.hpp"
#include "support/validators.hpp"

#include <gtest/gtest.h>
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <pqxx/pqxx>

#include <algorithm>
#include <array>
#include <fstream>
#include <list>
#include <optional>
#include <regex>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

std::string loopback(int port) { return "127.0.0.1:" + std::to_string(port); }

class ComposeServers : public ::testing::Test {
 protected:
  void SetUp() override {
    std::array<int, 10> ports{};
    std::ranges::generate(ports, embedded::free_port);
    for (int i = 0; i < 3; ++i) nodes_.push_back({ports[3 * i], ports[3 * i + 1], ports[3 * i + 2]});
    postgres_port_ = ports[9];
    std::string clients;
    std::string routes;
    for (const auto& node : nodes_) {
      clients += loopback(node.client) + " ";
      routes += loopback(node.route) + " ";
    }
    const auto made = run({compose("secrets/make").string(), "--folder", secrets().string(), "--nats", clients,
                           "--routes", routes, "--postgres", loopback(postgres_port_)});
    ASSERT_EQ(made.exit_code, 0) << made.output;
    start_nats();
    start_postgres();
  }

  fs::path secrets() const { return folder_.path() / "secrets"; }
  std::string secret(const std::string& name) const { return content(secrets() / name); }

  /// Runs the command of the service `permissions`, with local paths in place of the container's.
  void write_permissions() {
    const std::map<std::string, std::string> paths{
        {"quadrille", binaries() / "quadrille"}, {"/srv/cardshop/contracts", root() / "contracts/card"}, {"/etc", folder_.path()}};
    auto command = nlohmann::json::parse(yaml_to_json(compose("compose.yaml")))["services"]["permissions"]["command"]
                       .get<std::vector<std::string>>();
    for (auto& word : command)
      for (const auto& [inside, local] : paths)
        if (word.starts_with(inside)) word.replace(0, inside.size(), local);
    fs::create_directories(folder_.path() / "nats-permissions");
    command.insert(command.begin(), {"sh", "-c", R"(umask 022 && exec "$0" "$@")"});
    const auto written = run(command);
    ASSERT_EQ(written.exit_code, 0) << written.output;
    EXPECT_NE(fs::status(command.back()).permissions() & fs::perms::others_read, fs::perms::none)
        << "nats-server runs as another user";
  }

  /// The files beside each other as compose.yaml mounts them.
  void start_nats() {
    const auto etc = folder_.path() / "etc-nats";
    fs::create_directories(etc);
    ASSERT_NO_FATAL_FAILURE(write_permissions());
    auto configuration = content(compose("nats/nats.conf"));
    const bool older_than_the_one_of_compose =
        run({"nats-server", "--version"}).output.find("v2.9.") != std::string::npos;
    if (older_than_the_one_of_compose)
      configuration = std::regex_replace(configuration, std::regex("sync_interval: always"), "");
    std::ofstream(etc / "nats.conf") << configuration;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const auto name = "nats-" + std::to_string(i + 1);
      servers_.emplace_back(embedded::Command{
          .arguments =
              with_secret({embedded::find_program("nats-server").string(), "-c", (etc / "nats.conf").string()}),
          .environment = {{"NATS_NAME", name},
                          {"SECRET_ENVIRONMENT", (secrets() / "nats.environment").string()},
                          {"NATS_LISTEN", loopback(nodes_[i].client)},
                          {"NATS_CLUSTER_LISTEN", loopback(nodes_[i].route)},
                          {"NATS_HTTP", loopback(nodes_[i].monitor)},
                          {"NATS_STORE", (folder_.path() / name).string()}},
          .output = folder_.path() / (name + ".log")});
    }
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      httplib::Client client("127.0.0.1", nodes_[i].monitor);
      const auto healthy = [&] {
        const auto answer = client.Get("/healthz");
        return answer && answer->status == 200;
      };
      ASSERT_TRUE(embedded::await(healthy, std::chrono::seconds(60)))
          << embedded::tail(folder_.path() / ("nats-" + std::to_string(i + 1) + ".log"));
    }
  }

  void start_postgres() {
    const auto etc = folder_.path() / "etc-postgresql";
    fs::create_directories(etc);
    for (const auto* file : {"postgresql.conf", "pg_hba.conf"})
      fs::copy(compose(std::string("postgres/") + file), etc / file);
    postgres_.emplace(
        embedded::PostgresServer::Options{.folder = folder_.path() / "postgres",
                                          .port = postgres_port_,
                                          .configuration = {{"config_file", (etc / "postgresql.conf").string()},
                                                            {"hba_file", (etc / "pg_hba.conf").string()}}});
    const auto made = run({"psql", "-q", "-v", "ON_ERROR_STOP=1", "-f", compose("postgres/databases.sql").string(),
                           postgres_->conninfo("postgres")});
    ASSERT_EQ(made.exit_code, 0) << made.output;
    // The image sets the superuser's password from its secret; here the server has made one already.
    pqxx::connection connection(postgres_->conninfo("postgres"));
    pqxx::nontransaction work(connection);
    work.exec("ALTER ROLE postgres PASSWORD " + work.quote(secret("postgres-password")));
  }

  /// Through the entrypoint, with the settings of a secret.
  std::vector<std::string> with_secret(std::vector<std::string> command) const {
    command.insert(command.begin(), compose("entrypoint").string());
    return command;
  }
  Answer prepare() const {
    const auto path = binaries().string() + ":" + std::getenv("PATH");
    return run(with_secret({compose("prepare").string()}),
               {{"PATH", path},
                {"SECRET_ENVIRONMENT", (secrets() / "prepare.environment").string()},
                {"POSTGRES_HOST", loopback(postgres_port_)},
                {"QUADRILLE_REPLICAS", "3"},
                {"CONTRACTS", (root() / "contracts/card").string()},
                {"QUADRILLE_MIGRATIONS", (root() / "migrations/card").string()},
                {"SECRETS", secrets().string()}});
  }
  /// Where it serves.
  std::string start_service(const std::string& participant) {
    const auto http = loopback(embedded::free_port());
    servers_.emplace_back(
        embedded::Command{.arguments = with_secret({(binaries() / "card").string(), "--participant", participant}),
                          .environment = {{"SECRET_ENVIRONMENT", (secrets() / (participant + ".environment")).string()},
                                          {"QUADRILLE_HTTP", http},
                                          {"QUADRILLE_HTTP_CALLER", "X-User"},
                                          {"QUADRILLE_BANK_URL", "http://" + loopback(bank_port_)},
                                          {"QUADRILLE_REPLICAS", "3"},
                                          {"QUADRILLE_LOG_FORMAT", "json"},
                                          {"QUADRILLE_INSTANCE", participant + "-1"}},
                          .output = folder_.path() / (participant + ".log")});
    return http;
  }
  static bool answers(const std::string& http, const std::string& path, const std::string& expected) {
    const auto answer = httplib::Client("http://" + http).Get(path, httplib::Headers{{"X-User", "ada"}});
    return answer && answer->status == 200 && answer->body.find(expected) != std::string::npos;
  }
  std::string database_url(const std::string& database, const std::string& role) const {
    return "postgresql://" + role + ":" + secret(role + "-database-password") + "@" + loopback(postgres_port_) + "/" +
           database;
  }
  std::unique_ptr<Broker> as(const std::string& login, std::chrono::seconds patience = std::chrono::seconds(2)) const {
    return jetstream::connect({.url = "nats://" + login + "@" + loopback(nodes_[0].client),
                               .client_name = "order",
                               .connect_timeout = patience,
                               .publish_timeout = std::chrono::milliseconds(1500)});
  }

  struct Ports {
    int client;
    int route;
    int monitor;
  };
  embedded::TemporaryFolder folder_;
  std::vector<Ports> nodes_;
  int postgres_port_ = 0;
  int bank_port_ = embedded::free_port();
  std::optional<embedded::PostgresServer> postgres_;
  std::list<embedded::ChildProcess> servers_;
};

TEST_F(ComposeServers, CarryTheCardExampleOnceTheyArePrepared) {
  const auto prepared = prepare();
  ASSERT_EQ(prepared.exit_code, 0) << prepared.output;
  const auto again = prepare();
  EXPECT_EQ(again.exit_code, 0) << "it may run again: " << again.output;
  servers_.emplace_back(embedded::Command{.arguments = {(binaries() / "local-bank").string()},
                                          .environment = {{"PORT", std::to_string(bank_port_)}},
                                          .output = folder_.path() / "bank.log",
                                          .directory = folder_.path()});
  std::map<std::string, std::string> http;
  for (const auto* participant : {"order", "payment", "shipping"})
    http[participant] = start_service(participant);
  for (const auto& [participant, address] : http)
    EXPECT_TRUE(embedded::await([&] { return answers(address, "/ready", "ready"); }, std::chrono::seconds(60)))
        << embedded::tail(folder_.path() / (participant + ".log"));
  httplib::Client client("http://" + http.at("order"));
  client.set_read_timeout(60);
  const auto placed =
      client.Post("/orders", {{"Idempotency-Key", "1"}, {"X-User", "ada"}},
                  R"({"order_id": "o-1", "account": "ada", "cents": 250, "lines": [{"item": "book", "count": 1}]})",
                  "application/json");
  ASSERT_TRUE(placed);
  ASSERT_EQ(placed->status, 201) << placed->body;
  EXPECT_TRUE(
      embedded::await([&] { return answers(http.at("order"), "/orders?account=ada", "shipped"); }, std::chrono::seconds(60)))
      << embedded::tail(folder_.path() / "payment.log");
  for (const auto& [participant, address] : http) {
    EXPECT_EQ(content(folder_.path() / (participant + ".log")).find(secret(participant + "-database-password")),
              std::string::npos);
    EXPECT_EQ(content(folder_.path() / (participant + ".log")).find(secret(participant + "-nats-password")),
              std::string::npos);
  }
}

TEST_F(ComposeServers, LetNobodyDoMoreThanItsPart) {
  const auto prepared = prepare();
  ASSERT_EQ(prepared.exit_code, 0) << prepared.output;
  EXPECT_NO_THROW(pqxx::connection(database_url("payment", "payment")));
  EXPECT_THROW(pqxx::connection(database_url("order", "payment")), std::exception) << "another's database";
  EXPECT_THROW(pqxx::connection("postgresql://payment:wrong@" + loopback(postgres_port_) + "/payment"), std::exception);
  pqxx::connection payment(database_url("payment", "payment"));
  pqxx::nontransaction work(payment);
  EXPECT_THROW(work.exec("DELETE FROM quadrille.events"), pqxx::insufficient_privilege);
  pqxx::connection superuser("postgresql://postgres:" + secret("postgres-password") + "@" + loopback(postgres_port_) +
                             "/postgres");
  const auto settings = pqxx::nontransaction(superuser).exec(
      "SELECT FROM pg_settings WHERE name IN ('wal_level', 'max_slot_wal_keep_size', 'password_encryption', "
      "'synchronous_commit', 'max_connections') AND sourcefile LIKE '%/etc-postgresql/postgresql.conf'");
  EXPECT_EQ(settings.size(), 5) << "from the file";
  const auto order = as("order:" + secret("order-nats-password"), std::chrono::seconds(60));
  const auto publish = [&](const std::string& subject) {
    const Message message{subject, {{"Nats-Msg-Id", new_uuid()}}, "x"};
    auto answer = Published::unknown;
    const auto answered = [&] {
      answer = order->publish(std::span(&message, 1)).front();
      return answer != Published::unknown;
    };
    EXPECT_TRUE(embedded::await(answered, std::chrono::seconds(30))) << subject;
    return answer;
  };
  EXPECT_EQ(publish("evt.1.order.order.OrderPlaced"), Published::stored);
  EXPECT_EQ(publish("evt.1.payment.payment.PaymentCharged"), Published::refused);
  EXPECT_THROW(as("order:wrong"), Error);
  EXPECT_THROW(as("route:" + secret("route-nats-password")), Error) << "that password is for the servers' routes";
}

}  // namespace
}  // namespace quadrille
