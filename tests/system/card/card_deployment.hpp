#pragma once

#include "core/uuid.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/postgres_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "postgres/plain_connection.hpp"
#include "support/certificates.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>
#include <httplib.h>

#include <fstream>
#include <list>
#include <regex>
#include <sys/stat.h>
#include <unistd.h>

namespace quadrille {

/// A project of the card example with exported settings, on servers with TLS. NATS requires client certificates.
class CardDeployment : public ::testing::Test {
 protected:
  struct Instance {
    std::string name;
    int port;
    std::filesystem::path log;
    embedded::ChildProcess process;
  };

  void SetUp() override {
    embedded::ChildProcess creating({.arguments = {binaries() / "quadrille", "new", "project", "--template", "card"},
                                     .output = path_ / "new.log",
                                     .directory = path_});
    ASSERT_EQ(creating.wait(patience), 0) << content(path_ / "new.log");
    std::filesystem::create_directory(production_);
    issue_certificates();
    sql("postgres", "ALTER SYSTEM SET ssl = on");
    postgres_.stop();
    postgres_.start();
    const int port = embedded::free_port();
    command({"export", "--format", "settings", "--tls-ca", production_ / "ca.pem", "--nats-url",
             "tls://localhost:" + std::to_string(port), "--database-url",
             "host=localhost port=" + std::to_string(postgres_.port())});
    for (const auto& user : users_)
      append(user, "tls-certificate = " + file("client.pem") + "\ntls-key = " + file("client.key"));
    append("tracker", "http-certificate = " + file("server.pem") + "\nhttp-key = " + file("server.key"));
    append("order", "http-caller = X-User");
    append("payment", "bank-url = http://127.0.0.1:" + std::to_string(bank_port_));
    nats_ = std::make_unique<embedded::NatsServer>(embedded::NatsServer::Options{
        .folder = path_ / "nats",
        .port = port,
        .extra_config =
            "include ../cardshop/production/nats-accounts.conf\ntls { verify: true, timeout: 60, cert_file: " +
            file("server.pem") + ", key_file: " + file("server.key") + ", ca_file: " + file("ca.pem") + " }\n"});
  }
  void TearDown() override {
    for (auto& instance : instances_) {
      instance.process.kill();
      if (HasFailure()) std::cerr << embedded::tail(instance.log) << "\n";
    }
  }

  /// Replaces the authority and all certificates. The servers have yet to load them.
  void issue_certificates() {
    support::Certificates certificates(path_);
    certificates.authority("ca");
    for (const auto* name : {"server", "client"}) certificates.signed_by("ca", name, "DNS:localhost,IP:127.0.0.1");
    for (const auto* name : {"ca.pem", "server.pem", "server.key", "client.pem", "client.key"})
      replace(production_ / name, content(path_ / name));
    replace(path_ / "postgres/data/server.crt", content(path_ / "server.pem"));
    replace(path_ / "postgres/data/server.key", content(path_ / "server.key"));
  }
  /// Replaces all passwords and the tracker's token. NATS has yet to load them.
  void change_passwords() {
    const auto password = new_uuid();
    const std::regex generated("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    for (const auto& entry : std::filesystem::directory_iterator(production_))
      if (entry.path().extension() == ".conf" || entry.path().filename() == "tracker-token")
        replace(entry, std::regex_replace(content(entry), generated, password));
    for (const auto& name : services_) sql("postgres", "ALTER ROLE cardshop_" + name + " PASSWORD '" + password + "'");
  }

  [[nodiscard]] Answer attempt(std::vector<std::string> words) const {
    words.insert(words.end(), {"--project", production_.parent_path()});
    return tool(std::move(words));
  }
  /// Repeats the command until it succeeds and prints the text.
  void command(const std::vector<std::string>& words, const std::string& text = "") const {
    Answer answer;
    const auto succeeds = [&] {
      answer = attempt(words);
      return answer.exit_code == 0 && answer.output.find(text) != std::string::npos;
    };
    EXPECT_TRUE(
        embedded::await(succeeds, HasFailure() ? std::chrono::seconds(0) : patience, std::chrono::milliseconds(500)))
        << words.front() << ": " << answer.output;
  }
  [[nodiscard]] std::string owner() const { return "user=postgres password=" + content(path_ / "postgres/password"); }
  std::string sql(const std::string& database, const std::string& statement) {
    postgres::PlainConnection connection({.url = postgres_.conninfo(database)});
    const bool reads = statement.starts_with("SELECT");
    const auto result = connection.run(statement, "prepare the test", reads ? PGRES_TUPLES_OK : PGRES_COMMAND_OK);
    return reads ? PQgetvalue(result.get(), 0, 0) : "";
  }

  Instance& launch(const std::string& name) {
    const int port = embedded::free_port();
    const auto settings = production_ / (name + ".conf");
    replace(settings, std::regex_replace(content(settings), std::regex("\nhttp = .*"),
                                         "\nhttp = 127.0.0.1:" + std::to_string(port)));
    const auto log = path_ / (name + std::to_string(port) + ".log");
    return instances_.emplace_back(Instance{
        name, port, log,
        embedded::ChildProcess(
            {.arguments = {binaries() / (name == "tracker" ? "quadrille-tracker" : "card"), "--config", settings},
             .environment = {{"QUADRILLE_STOP_DELAY", "15s"}},
             .output = log})});
  }
  Instance& start(const std::string& name) {
    auto& instance = launch(name);
    EXPECT_TRUE(reports(instance, 200)) << name;
    return instance;
  }
  /// Waits until /ready has this status.
  bool reports(Instance& instance, int status) const {
    bool has_status = false;
    embedded::await(
        [&] {
          if (!instance.process.running()) return true;
          httplib::Client client((instance.name == "tracker" ? "https://localhost:" : "http://localhost:") +
                                 std::to_string(instance.port));
          client.set_ca_cert_path(production_ / "ca.pem");
          const auto answer = client.Get("/ready");
          return has_status = answer && answer->status == status;
        },
        patience, std::chrono::milliseconds(100));
    return has_status;
  }

  static constexpr std::chrono::seconds patience{60};
  const std::vector<std::string> services_{"order", "payment", "shipping", "tracker"};
  const embedded::TemporaryFolder folder_;
  const std::filesystem::path path_ = folder_.path();
  const std::filesystem::path production_ = path_ / "cardshop" / "production";
  const int bank_port_ = embedded::free_port();
  const embedded::ChildProcess bank_{{.arguments = {binaries() / "local-bank"},
                                      .environment = {{"PORT", std::to_string(bank_port_)}},
                                      .directory = path_}};
  embedded::PostgresServer postgres_{{.folder = path_ / "postgres"}};
  std::unique_ptr<embedded::NatsServer> nats_;
  std::list<Instance> instances_;

  [[nodiscard]] std::string file(const std::string& name) const { return '"' + (production_ / name).string() + '"'; }
  void append(const std::string& user, const std::string& lines) const {
    std::ofstream(production_ / (user + ".conf"), std::ios::app) << lines << "\n";
  }
  /// Replaces the file in one step with one that only the folder's owner can read.
  void replace(const std::filesystem::path& target, const std::string& text) const {
    const auto next = path_ / "next";
    std::ofstream(next) << text;
    struct stat folder{};
    ASSERT_EQ(::stat(target.parent_path().c_str(), &folder), 0);
    ASSERT_EQ(::chown(next.c_str(), folder.st_uid, folder.st_gid), 0);
    permissions(next, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
    std::filesystem::rename(next, target);
  }

  const std::vector<std::string> users_{"order", "payment", "shipping", "tracker", "operator", "deployer"};
};

}  // namespace quadrille
