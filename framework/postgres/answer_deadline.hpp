#pragma once

#include "postgres/postgres_store.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

struct pg_conn;
struct pg_result;

namespace quadrille::postgres {

/// Bounds the wait for an answer. TCP keepalives do not, because a proxy answers them for a server that is gone.
class AnswerDeadline {
 public:
  explicit AnswerDeadline(const PostgresSettings& settings);
  explicit AnswerDeadline(std::string conninfo, std::chrono::milliseconds silence = PostgresSettings().silence_timeout)
      : conninfo_([text = std::move(conninfo)] { return text; }), silence_(silence) {}

  /// Reads more input. Throws Error(retry) if none arrives, unless a new connection finds the server still at work.
  /// Returns false if the connection is lost.
  bool read(pg_conn* connection) const;
  /// PQgetResult() within the deadline. The caller owns the result.
  [[nodiscard]] pg_result* next_result(pg_conn* connection) const;
  /// The last result of what was sent, as PQexec() returns it.
  [[nodiscard]] pg_result* last_result(pg_conn* connection) const;
  /// PQexec() within the deadline.
  [[nodiscard]] pg_result* execute(pg_conn* connection, const std::string& statements) const;

  enum class Activity : std::uint8_t {
    working,
    idle,
    refused,     ///< the server is alive, but admits no further login as the session's role
    unanswered,  ///< the login has worked, but not the question, as at a pooler without a free connection
    unreachable,
  };
  /// What a new connection finds out about this server process. Idle for less than `grace` counts as working.
  [[nodiscard]] Activity activity_of(int process, std::chrono::milliseconds grace = {}) const;

 private:
  std::function<std::string()> conninfo_;  ///< an empty text: the server is not asked
  std::chrono::milliseconds silence_;
};

}  // namespace quadrille::postgres
