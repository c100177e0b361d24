#pragma once

#include "postgres/postgres_store.hpp"

#include <chrono>
#include <string>

struct pg_conn;
struct pg_result;

namespace quadrille::postgres {

/// Bounds the wait for an answer. TCP keepalives do not, because a proxy answers them for a server that is gone.
class AnswerDeadline {
 public:
  explicit AnswerDeadline(const PostgresSettings& settings);
  explicit AnswerDeadline(std::string conninfo, std::chrono::milliseconds silence = PostgresSettings().silence_timeout)
      : conninfo_(std::move(conninfo)), silence_(silence) {}

  /// Reads more input. Throws Error(retry) if none arrives, unless a new connection finds the server still at work.
  /// Returns false if the connection is lost.
  bool read(pg_conn* connection) const;
  /// PQgetResult() within the deadline. The caller owns the result.
  [[nodiscard]] pg_result* next_result(pg_conn* connection) const;
  /// The last result of what was sent, as PQexec() returns it.
  [[nodiscard]] pg_result* last_result(pg_conn* connection) const;
  /// PQexec() within the deadline.
  [[nodiscard]] pg_result* execute(pg_conn* connection, const std::string& statements) const;

  /// Whether a new connection finds this server process at work, or idle for less than `grace`. `round` counts the
  /// questions of one wait: a server that refuses the new connection is alive, and is trusted for some rounds.
  [[nodiscard]] bool is_at_work(int process, int round, std::chrono::milliseconds grace = {}) const;

 private:
  std::string conninfo_;  ///< empty: the server is not asked
  std::chrono::milliseconds silence_;
};

}  // namespace quadrille::postgres
