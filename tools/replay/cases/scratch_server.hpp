#pragma once

#include "local_servers/embedded/child_process.hpp"
#include "local_servers/embedded/postgres_server.hpp"

#include <filesystem>
#include <string>

namespace quadrille::cases {

/// A PostgreSQL server from the installed binaries, for sagas that are run again. Gone with the object.
class ScratchServer {
 public:
  /// `migrations`: a folder with one folder a participant. Throws std::runtime_error when the server does not start.
  explicit ScratchServer(std::filesystem::path migrations);

  /// Makes a database with the framework's tables and the participant's own, and returns a service's login for it.
  [[nodiscard]] std::string new_database(const std::string& participant);

 private:
  std::filesystem::path migrations_;
  embedded::TemporaryFolder folder_;
  embedded::PostgresServer server_;
  int databases_ = 0;
};

}  // namespace quadrille::cases
