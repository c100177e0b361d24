#pragma once

#include "postgres/answer_deadline.hpp"
#include "postgres/handshake.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/error.hpp"

#include <libpq-fe.h>

#include <memory>
#include <string>

namespace quadrille::postgres {

/// A connection that is not in pipeline mode, for what the server does not do there: COPY, and statements that may not
/// be in a transaction. Used by one thread.
class PlainConnection {
 public:
  /// Throws Error, as connecting to a store does. No statement of it is ended for taking long.
  explicit PlainConnection(PostgresSettings settings);

  struct Clear {
    void operator()(PGresult* result) const { PQclear(result); }
  };
  using Result = std::unique_ptr<PGresult, Clear>;
  /// Throws Error that says what was being done where the answer is not the one that is wanted.
  Result run(const std::string& statement, const char* doing, ExecStatusType wanted = PGRES_COMMAND_OK);
  Result check(PGresult* answer, const char* doing, ExecStatusType wanted = PGRES_COMMAND_OK);

  /// Starts a transaction with the framework's settings, which also works through a pooler.
  void begin();

  [[nodiscard]] const AnswerDeadline& deadline() const { return deadline_; }
  [[nodiscard]] PGconn* get() const { return connection_.get(); }

 private:
  AnswerDeadline deadline_;
  ConnectionHandle connection_;
  std::string apply_settings_;
};

}  // namespace quadrille::postgres
