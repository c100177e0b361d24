// Runs a command, usually ctest, and meanwhile keeps PostgreSQL servers ready for its tests; see shared_postgres.hpp.
#include "support/shared_postgres.hpp"

#include <pqxx/pqxx>

#include <fstream>
#include <iostream>
#include <spawn.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace quadrille::support {
namespace {

namespace fs = std::filesystem;

class SharedServer {
 public:
  explicit SharedServer(fs::path folder) : folder_(std::move(folder)) { fs::create_directory(folder_); }

  /// Makes the server ready again if its last test has ended.
  void maintain() {
    if (fs::exists(folder_ / "ready")) return;
    // Also reaps a server that its test has killed, which the test waits for.
    if (server_ && server_->ended()) server_.reset();
    const Lease lease(folder_);
    if (!lease.held()) return;
    if (!server_ || !clean()) replace();
    std::ofstream(folder_ / "ready").flush();
  }

 private:
  /// Removes what a test has created. Returns false if the test has changed more than that.
  bool clean() try {
    // ALTER SYSTEM writes lines that are not comments.
    std::ifstream settings(folder_ / "postgres/data/postgresql.auto.conf");
    for (std::string line; std::getline(settings, line);)
      if (!line.starts_with('#')) return false;
    pqxx::connection connection(server_->conninfo("postgres"));
    pqxx::nontransaction work(connection);
    work.exec("SET statement_timeout = '20s'");
    work.exec(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname IS NOT NULL AND pid <> pg_backend_pid()");
    work.exec("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
    for (const auto& row :
         work.exec("SELECT datname FROM pg_database WHERE NOT datistemplate AND datname NOT IN ('postgres', " +
                   work.quote(std::string(migrated_template)) + ")"))
      work.exec("DROP DATABASE " + work.quote_name(row[0].c_str()) + " WITH (FORCE)");
    for (const auto& row :
         work.exec("SELECT rolname FROM pg_roles WHERE rolname !~ '^(pg_.*|postgres|quadrille_service)$'"))
      work.exec("DROP ROLE " + work.quote_name(row[0].c_str()));
    fs::resize_file(server_->log(), 0);
    return true;
  } catch (const std::exception&) {
    return false;
  }

  void replace() {
    if (server_) server_->kill();
    // A new folder, because processes of the killed server may still write to the old one.
    const auto old = folder_ / ("old-" + std::to_string(++replaced_));
    std::error_code ignored;
    fs::rename(folder_ / "postgres", old, ignored);
    server_ = start_postgres(folder_);
    fs::remove_all(old, ignored);
  }

  fs::path folder_;
  std::unique_ptr<embedded::PostgresServer> server_;
  int replaced_ = 0;
};

int run_with_servers(int count, char** command) {
  const embedded::TemporaryFolder folder;
  setenv(shared_servers_variable, folder.path().c_str(), 1);
  std::vector<std::jthread> keepers;
  for (int i = 0; i < count; ++i)
    keepers.emplace_back(
        [server = SharedServer(folder.path() / std::to_string(i))](const std::stop_token& stop) mutable {
          try {
            for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(20)))
              server.maintain();
          } catch (const std::exception& error) {  // tests then use another server, or start their own
            std::cerr << "with-shared-servers: " << error.what() << "\n";
          }
        });
  // Not a ChildProcess, because the command must stay in our process group to receive Ctrl-C.
  pid_t child = 0;
  if (const int error = posix_spawnp(&child, command[0], nullptr, nullptr, command, environ); error != 0)
    throw std::system_error(error, std::generic_category(), command[0]);
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace
}  // namespace quadrille::support

int main(int argc, char** argv) try {
  if (argc < 3) throw std::invalid_argument("usage: with-shared-servers COUNT COMMAND...");
  return quadrille::support::run_with_servers(std::stoi(argv[1]), argv + 2);
} catch (const std::exception& error) {
  std::cerr << "with-shared-servers: " << error.what() << "\n";
  return 2;
}
