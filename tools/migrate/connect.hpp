#pragma once

#include <pqxx/pqxx>

#include <chrono>
#include <string>
#include <thread>

namespace quadrille::migrate {

/// libpqxx waits without a deadline, so a thread shuts this connection down once it has been silent for a while and
/// the server is not working for it. Do not leave it idle for that long.
class Connection {
 public:
  Connection(const std::string& conninfo, std::chrono::milliseconds silence);

  /// libpqxx 8 does not let a class derive from its connection.
  operator pqxx::connection&() { return connection_; }
  pqxx::connection* operator->() { return &connection_; }

 private:
  pqxx::connection connection_;
  std::jthread watch_;
};

/// Throws Error(stop) that names the URL without its password.
[[nodiscard]] Connection connect(const std::string& database_url);

/// A lock timeout or a deadlock.
[[nodiscard]] inline bool is_lock_conflict(const pqxx::sql_error& error) {
  return error.sqlstate() == "55P03" || error.sqlstate() == "40P01";
}

/// Starts every transaction. All of it is local, so nothing stays behind in a pooler's server session. The search path
/// keeps objects of less privileged users from shadowing PostgreSQL's own. Timeouts apply only if the client set them.
inline constexpr const char* transaction_setup =
    "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL search_path TO pg_catalog; "
    "SET LOCAL standard_conforming_strings TO on; SET LOCAL client_min_messages TO warning; "
    "SELECT set_config(name, '0', true) FROM pg_settings WHERE source <> 'client' AND name IN "
    "('statement_timeout', 'transaction_timeout', 'idle_in_transaction_session_timeout')";

/// Waits for other runs on this database and excludes them until the transaction ends. The key is arbitrary, but the
/// same in all releases.
inline constexpr const char* migration_lock =
    "SET LOCAL lock_timeout TO 0; SELECT pg_advisory_xact_lock(7830011); SET LOCAL lock_timeout TO DEFAULT";

/// The same lock until the connection ends.
inline constexpr const char* session_migration_lock = "SELECT pg_advisory_lock(7830011)";

}  // namespace quadrille::migrate
