#pragma once

#include "core/uuid.hpp"
#include "local_servers/dev/local_provider.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "local_servers/embedded/nats_cluster.hpp"
#include "local_servers/embedded/postgres_server.hpp"

#include <filesystem>
#include <functional>
#include <ios>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quadrille::dev {

/// A participant's program, or one beside them that has a database of its own.
struct ServiceSpec {
  std::string participant;
  std::filesystem::path program;
  std::map<std::string, std::string> environment;  ///< further settings, QUADRILLE_...
  bool owns_schema = false;                        ///< it makes its tables itself: no participant, such as the tracker
  std::map<std::string, std::string> further_users = {};  ///< variables with the URL of NATS as that user
  std::vector<std::string> flags = {};                    ///< its command line
};

/// A whole choreography on this machine: NATS, PostgreSQL with a migrated database and a role of least privilege for
/// each participant, and the participants' programs. Everything ends with the object. Not thread-safe.
class System {
 public:
  struct Options {
    std::filesystem::path folder;  ///< logs, configuration, data
    std::vector<ServiceSpec> services;
    std::filesystem::path migrations;                      ///< empty: the default
    bool log_tailing = false;                              ///< relays tail the log; else they poll
    std::map<std::string, std::string> postgres_settings;  ///< added to those of its configuration file
    std::size_t nats_servers = 1;                          ///< more make a cluster, and as many replicas of its streams
    std::string nats_config;                               ///< appended to nats-server's
    std::map<std::string, std::string> nats_passwords;     ///< by user, where the server wants them
    std::map<std::string, std::string> nats_environment;   ///< variables that nats_config names
    /// Ports that stand between a participant and the first NATS server, or PostgreSQL: for tests that disturb the way.
    std::map<std::string, int> nats_through;
    std::map<std::string, int> postgres_through;
    std::function<void(const std::string&)> progress = [](const std::string&) {};
    /// Chooses the port of a server or instance, and the database password of a participant, by name.
    std::function<int(const std::string&)> port = [](const std::string&) { return embedded::free_port(); };
    std::function<std::string(const std::string&)> password = [](const std::string&) { return new_uuid(); };
    /// A running server to use instead of starting one, and a database on it that new ones are copied from.
    std::shared_ptr<embedded::PostgresServer> postgres;
    std::string database_template = "template1";
    /// Programs that stand in for HTTP providers, by name. Each participant gets their URLs as QUADRILLE_NAME_URL.
    std::map<std::string, std::filesystem::path> providers;
  };

  /// Starts NATS, PostgreSQL and the providers, and prepares the databases; starts no service yet.
  explicit System(Options options);

  /// The first server; of a cluster see cluster().
  [[nodiscard]] embedded::NatsServer& nats() { return nats_->server(0); }
  [[nodiscard]] embedded::NatsCluster& cluster() { return *nats_; }
  [[nodiscard]] embedded::PostgresServer& postgres() { return *postgres_; }
  /// Another one, which has the same databases, stands in its place from now on.
  void replace_postgres(std::unique_ptr<embedded::PostgresServer> other) { postgres_ = std::move(other); }
  /// All servers, as a user: with its password where there is one.
  [[nodiscard]] std::string nats_url(const std::string& user) const;
  /// Of a participant's database: as its service sees it, and as superuser.
  [[nodiscard]] std::string service_url(const std::string& participant) const;
  [[nodiscard]] std::string owner_url(const std::string& participant) const;

  /// Starts an instance of a service (again) and returns at once.
  void start(const std::string& participant, int instance = 0);
  void start_all();
  /// Waits until the instance says it is ready. Throws std::runtime_error with the end of its log when it does not in
  /// time.
  void await_ready(const std::string& participant, int instance = 0);
  void await_all_ready();
  /// The running program of an instance. Throws std::out_of_range when it was never started.
  [[nodiscard]] embedded::ChildProcess& process(const std::string& participant, int instance = 0);
  /// host:port of its HTTP edge.
  [[nodiscard]] std::string http(const std::string& participant, int instance = 0) const;
  [[nodiscard]] std::filesystem::path log(const std::string& participant, int instance = 0) const;
  struct End {
    int code = 0;
    std::filesystem::path log;
    std::streamoff log_offset = 0;  ///< where the output of this process begins
  };
  /// Describes the latest process of the instance `participant-instance`, which has ended with `code`.
  [[nodiscard]] End end_of(const std::string& name, int code) const;
  /// What has ended by itself since it was started: services by `participant-instance`, nats-1 and so on, postgresql.
  [[nodiscard]] std::map<std::string, End> ended();
  /// Exit codes of all services stopped by SIGTERM, by `participant-instance`.
  std::map<std::string, int> stop_services();
  [[nodiscard]] const std::vector<ServiceSpec>& services() const { return options_.services; }
  [[nodiscard]] const std::map<std::string, LocalProvider>& providers() const { return providers_; }

 private:
  void prepare_database(const ServiceSpec& service);
  [[nodiscard]] static std::string id(const std::string& participant, int instance);
  [[nodiscard]] const ServiceSpec& spec(const std::string& participant) const;

  Options options_;
  std::unique_ptr<embedded::NatsCluster> nats_;
  std::shared_ptr<embedded::PostgresServer> postgres_;
  std::map<std::string, std::string> passwords_;
  std::map<std::string, int> http_ports_;
  std::map<std::string, std::streamoff> log_offsets_;
  std::map<std::string, LocalProvider> providers_;
  std::map<std::string, embedded::ChildProcess> processes_;
};

/// The tracker, with its program in `binaries`. Its token, for acts, is in `folder`/tracker-token.
[[nodiscard]] ServiceSpec tracker_service(const std::filesystem::path& binaries, const std::filesystem::path& folder);

}  // namespace quadrille::dev
