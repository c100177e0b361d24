#include "postgres/plain_connection.hpp"

#include "postgres/conninfo.hpp"
#include "postgres/session_setup.hpp"

#include <string_view>
#include <utility>

namespace quadrille::postgres {
namespace {

Error failure(PGconn* connection, const PGresult* result, const char* doing) {
  const char* sqlstate = result == nullptr ? nullptr : PQresultErrorField(result, PG_DIAG_SQLSTATE);
  const std::string_view code = sqlstate == nullptr ? "" : sqlstate;
  std::string text = PQerrorMessage(connection);
  text = std::string("PostgreSQL: failed to ") + doing + ": " + text.substr(0, text.find('\n'));
  if (code.starts_with("42"))  // no such table or schema, or no right to it
    return {Disposition::stop,
            text + "; is setting database-url a participant's database, and its role a member of quadrille_service?"};
  return {Disposition::retry, text};
}

}  // namespace

PlainConnection::PlainConnection(PostgresSettings settings) : deadline_(settings) {
  settings.statement_timeout = {};
  connection_ = open_connection(connection_string(settings));
  const auto setup = plan_session(get(), settings);
  apply_settings_ = setup.query;
  if (!setup.shared) run(apply_settings_, "set up the session", PGRES_TUPLES_OK);
}

void PlainConnection::begin() {
  run("BEGIN ISOLATION LEVEL READ COMMITTED; " + apply_settings_, "begin a transaction", PGRES_TUPLES_OK);
}

PlainConnection::Result PlainConnection::run(const std::string& statement, const char* doing, ExecStatusType wanted) {
  return check(deadline_.execute(get(), statement), doing, wanted);
}

PlainConnection::Result PlainConnection::check(PGresult* answer, const char* doing, ExecStatusType wanted) {
  Result result(answer);
  if (PQresultStatus(result.get()) != wanted) throw failure(get(), result.get(), doing);
  return result;
}

}  // namespace quadrille::postgres
