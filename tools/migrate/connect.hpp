#pragma once

#include <pqxx/pqxx>

#include <chrono>
#include <string>
#include <string_view>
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

/// Roles and databases belong to the whole server, but an advisory lock only to one database, so no lock keeps other
/// runs from changing them. This repeats `change`, which must look at the catalogue again, if one of them came first.
template <class Change>
auto repeat_if_overtaken(const Change& change) {
  constexpr int max_tries = 100;  // each failed try means that another run has succeeded
  for (int tries = 1;; ++tries) {
    try {
      return change();
    } catch (const pqxx::sql_error& error) {
      const std::string state(error.sqlstate());
      const bool is_duplicate = state == "23505" || state == "42710" || state == "42P04";
      // PostgreSQL has no code of its own for this error, and does not translate it.
      const bool is_changed = std::string_view(error.what()).find("tuple concurrently updated") != std::string::npos;
      if (tries == max_tries || !(is_duplicate || is_changed)) throw;
    }
  }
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

/// Takes that lock. Without a pooler, it lasts until the connection ends.
inline void lock_for_session(pqxx::work& work) {
  work.exec(migration_lock);
  if (work.exec("SELECT pg_backend_pid()")[0][0].as<int>() == work.conn().backendpid())
    work.exec("SELECT pg_advisory_lock(7830011)");
}

}  // namespace quadrille::migrate
