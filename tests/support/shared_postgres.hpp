#pragma once

#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/postgres_server.hpp"

#include <filesystem>
#include <memory>

/// PostgreSQL servers that stay up for a whole test run. The program with-shared-servers keeps them.
///
/// Roles, replication slots and settings belong to a whole server, so a test leases one for itself. It holds the lock
/// on `lease` in the server's folder and removes the file `ready`. When the lock is free again, the keeper cleans the
/// server and creates `ready`. A test may therefore also crash, or kill its server.
namespace quadrille::support {

/// Names the folder that has one subfolder per server.
inline constexpr const char* shared_servers_variable = "QUADRILLE_TEST_SERVERS";
/// On every server, a database with the framework's migrations.
inline constexpr const char* migrated_template = "migrated";

/// The lock on one server's folder, held until destruction.
class Lease {
 public:
  /// Does not wait.
  explicit Lease(const std::filesystem::path& folder);
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  [[nodiscard]] bool held() const { return held_; }

 private:
  int descriptor_;
  bool held_;
};

/// Starts a server in `folder` and creates the migrated template.
[[nodiscard]] std::unique_ptr<embedded::PostgresServer> start_postgres(const std::filesystem::path& folder);

/// A clean server for the caller alone: a shared one if one is free, otherwise a new one.
[[nodiscard]] std::shared_ptr<embedded::PostgresServer> lease_postgres();

/// The same system on a leased server. A system that needs its own server settings keeps its own server.
[[nodiscard]] dev::System::Options on_shared_server(dev::System::Options options);

}  // namespace quadrille::support
