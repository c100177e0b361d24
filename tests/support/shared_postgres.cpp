#include "support/shared_postgres.hpp"

#include "migrate/migrate.hpp"

#include <pqxx/pqxx>

#include <cstdlib>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace quadrille::support {
namespace {

embedded::PostgresServer::Options server_options(const std::filesystem::path& folder) {
  // Small WAL limits keep a server small after many tests.
  return {
      .folder = folder / "postgres",
      .settings = {
          {"fsync", "off"}, {"max_slot_wal_keep_size", "256MB"}, {"max_wal_size", "64MB"}, {"min_wal_size", "32MB"}}};
}

std::shared_ptr<embedded::PostgresServer> lease_shared_server() {
  const char* const servers = std::getenv(shared_servers_variable);
  if (servers == nullptr) return nullptr;
  for (const auto& entry : std::filesystem::directory_iterator(servers)) {
    auto lease = std::make_shared<Lease>(entry.path());
    if (lease->held() && std::filesystem::remove(entry.path() / "ready"))
      return {embedded::PostgresServer::attach(server_options(entry.path())).release(),
              [lease](embedded::PostgresServer* server) { delete server; }};
  }
  return nullptr;
}

}  // namespace

Lease::Lease(const std::filesystem::path& folder)
    : descriptor_(open((folder / "lease").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)),
      held_(flock(descriptor_, LOCK_EX | LOCK_NB) == 0) {}

Lease::~Lease() { close(descriptor_); }

std::unique_ptr<embedded::PostgresServer> start_postgres(const std::filesystem::path& folder) {
  auto server = std::make_unique<embedded::PostgresServer>(server_options(folder));
  pqxx::connection connection(server->conninfo("postgres"));
  pqxx::nontransaction(connection).exec(std::string("CREATE DATABASE ") + migrated_template);
  migrate::apply(server->conninfo(migrated_template), migrate::find(migrate::default_folder(), ""), false);
  return server;
}

std::shared_ptr<embedded::PostgresServer> lease_postgres() {
  if (auto server = lease_shared_server()) return server;
  auto folder = std::make_shared<embedded::TemporaryFolder>();
  return {start_postgres(folder->path()).release(), [folder](embedded::PostgresServer* server) { delete server; }};
}

dev::System::Options on_shared_server(dev::System::Options options) {
  if (!options.postgres_settings.empty()) return options;
  options.postgres = lease_postgres();
  options.database_template = migrated_template;
  return options;
}

}  // namespace quadrille::support
