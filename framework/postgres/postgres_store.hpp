#pragma once

#include "core/pooling.hpp"
#include "ports/store.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace quadrille::postgres {

struct PostgresSettings {
  std::string url;               ///< URL or keywords, as libpq takes them; TLS by sslmode and sslrootcert in it
  std::string application_name;  ///< shown in pg_stat_activity
  int connections = 8;           ///< at most; a ninth transaction waits
  std::chrono::milliseconds connect_timeout{30'000};    ///< how long to wait for the server at start
  std::chrono::milliseconds statement_timeout{30'000};  ///< a statement that hangs longer fails with retry
  std::string search_path;                              ///< schemas of unqualified names; empty: the role's own
  bool durable_commits = true;  ///< false: a crash of the server may undo the last ones; for what can be told anew
  bool looks_up = false;        ///< statements are planned once a connection, and by index; as connect() has it
  int inbox_days = 30;          ///< how long heard message ids are kept
  std::function<void()> reconnected = [] {};  ///< a connection was had again after one was lost
  bool reads_only = false;                    ///< a standby will do
  Pooling pooling = Pooling::detect;
  /// The server rolls back the open transactions of this process once it has been frozen or cut off for this long.
  std::chrono::milliseconds frozen_timeout{60'000};
  /// Receives a message for the log, for every connection that turns out to lead to a pooler.
  std::function<void(const std::string&)> pooler_detected = [](const std::string&) {};
  /// How long step records are retained. Zero turns recording off.
  std::chrono::milliseconds step_record_retention = std::chrono::days(7);
  /// A connection is given up when an answer takes this long, unless the server is still working on it.
  std::chrono::milliseconds silence_timeout{35'000};
  /// If set, each new connection takes its login from this URL, provided that it names the same server and database.
  std::function<std::string()> current_url = {};
};

/// The Store over one participant's database. Waits for the server up to connect_timeout, then throws Error(stop) that
/// names it without its password; Error(stop) also when the schema is missing or older than this program.
[[nodiscard]] std::unique_ptr<Store> connect(const PostgresSettings& settings);

using Executor = std::function<std::vector<SqlRow>(const std::string& statement, const SqlRow& parameters)>;
/// A Transaction nested in one that the calling program has begun and will commit.
[[nodiscard]] std::unique_ptr<Transaction> nested_in(Executor execute, bool records_steps);

}  // namespace quadrille::postgres
