#pragma once

#include "postgres/postgres_store.hpp"

#include <chrono>
#include <string>

struct pg_conn;

namespace quadrille::postgres {

/// How long a running process may leave a transaction idle, for example while a step waits for a provider.
inline constexpr std::chrono::milliseconds max_idle_in_transaction{60'000};

/// How long the server waits for a client that is silent inside a transaction.
[[nodiscard]] std::chrono::milliseconds server_idle_timeout(const PostgresSettings& settings);

struct SessionSetup {
  bool shared = false;   ///< a pooler may hand the server session to another client after each transaction
  bool prepares = true;  ///< false behind a pooler that does not carry prepared statements between its sessions
  /// A query that applies the settings that the framework depends on. Run it in every transaction if the session is
  /// shared, otherwise once. Startup options cannot carry them, because poolers reject those.
  std::string query;
  /// Queries that set our planner settings, or the server's own, for the rest of the transaction.
  std::string tune = "SELECT 1";
  std::string untune = "SELECT 1";
  /// After RESET ALL, this returns to the state of the new connection, which a pooler may have set up, and runs
  /// `query`.
  std::string restore{};
  /// RESET ALL would lose the custom settings of a pooler's connect query, which no view lists.
  bool has_pooler = false;
  std::string role{};  ///< the setting of that name
};

/// Inspects a new connection that is not in pipeline mode, and changes nothing. Throws Error.
[[nodiscard]] SessionSetup plan_session(pg_conn* connection, const PostgresSettings& settings);

}  // namespace quadrille::postgres
