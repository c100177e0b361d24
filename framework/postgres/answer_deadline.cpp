#include "postgres/answer_deadline.hpp"

#include "core/time_text.hpp"
#include "postgres/conninfo.hpp"
#include "postgres/handshake.hpp"
#include "postgres/rows.hpp"

#include <libpq-fe.h>
#include <openssl/ssl.h>

#include <poll.h>
#include <sys/socket.h>

namespace quadrille::postgres {
namespace {

bool has_input(PGconn* connection, std::chrono::milliseconds timeout) {
  using std::chrono::steady_clock;
  pollfd socket{PQsocket(connection), POLLIN, 0};
  if (socket.fd < 0) return true;  // libpq reports that
  // The rest of a large TLS record has left the socket already.
  if (const auto* tls = static_cast<SSL*>(PQsslStruct(connection, "OpenSSL")); tls != nullptr && SSL_pending(tls) > 0)
    return true;
  for (const auto end = steady_clock::now() + timeout;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - steady_clock::now()).count();
    const int ready = poll(&socket, 1, std::max(0, static_cast<int>(left)));
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

}  // namespace

AnswerDeadline::AnswerDeadline(const PostgresSettings& settings)
    : conninfo_([settings] { return connection_string(settings); }), silence_(settings.silence_timeout) {}

bool AnswerDeadline::read(PGconn* connection) const {
  for (int round = 0; !has_input(connection, silence_); ++round) {
    constexpr int max_trusted_rounds = 20;
    const auto activity = activity_of(PQbackendPID(connection));
    if (activity == Activity::working || (activity == Activity::refused && round < max_trusted_rounds)) continue;
    // The answer may be on its way by now.
    if (has_input(connection, std::chrono::seconds(1))) continue;
    shutdown(PQsocket(connection), SHUT_RDWR);
    throw Error(Disposition::retry,
                "PostgreSQL has not answered for " + duration_text(silence_) + "; closing the connection");
  }
  return PQconsumeInput(connection) == 1;
}

AnswerDeadline::Activity AnswerDeadline::activity_of(int process, std::chrono::milliseconds grace) const {
  ConnectionHandle probe;
  try {
    const auto conninfo = conninfo_();
    if (conninfo.empty()) return Activity::unreachable;
    probe = open_connection(conninfo);
    // A default role cannot see the sessions of its login. Without track_activities, the state is 'disabled'.
    // A pooler invents the process ids, so any transaction of this role that is old enough counts there.
    const auto question =
        "SET LOCAL ROLE NONE; "
        "SELECT FROM pg_catalog.pg_stat_activity WHERE datname = current_database() AND usename = session_user AND "
        "(state IN ('active', 'disabled') AND wait_event_type IS DISTINCT FROM 'Client' OR state_change > now() - "
        "interval '" +
        std::to_string(grace.count()) + " ms') AND CASE pg_backend_pid() WHEN " +
        std::to_string(PQbackendPID(probe.get())) + " THEN pid = " + std::to_string(process) +
        " ELSE state = 'disabled' AND pid <> pg_backend_pid() OR xact_start < now() - interval '" +
        std::to_string(silence_.count() / 2) + " ms' END";
    const Rows rows(AnswerDeadline("", std::chrono::seconds(5)).execute(probe.get(), question));
    if (!rows.succeeded()) return Activity::unanswered;
    if (!rows.empty()) return Activity::working;
    // After a rotation to another role, the probe sees no state of the older sessions.
    const Rows hidden(AnswerDeadline("", std::chrono::seconds(5))
                          .execute(probe.get(),
                                   "SELECT FROM pg_catalog.pg_stat_activity WHERE datname = current_database() AND "
                                   "usename <> session_user AND pid = " +
                                       std::to_string(process)));
    return hidden.succeeded() && !hidden.empty() ? Activity::refused : Activity::idle;
  } catch (const Error& error) {
    if (probe) return Activity::unanswered;
    for (const auto* when_full : {"too many", "slots", "no more connections"})
      if (std::string_view(error.what()).find(when_full) != std::string_view::npos) return Activity::refused;
    return error.disposition() == Disposition::stop ? Activity::refused : Activity::unreachable;
  }
}

PGresult* AnswerDeadline::next_result(PGconn* connection) const {
  while (PQisBusy(connection) == 1)
    if (!read(connection)) break;
  return PQgetResult(connection);
}

PGresult* AnswerDeadline::last_result(PGconn* connection) const {
  std::unique_ptr<PGresult, decltype(&PQclear)> last(nullptr, PQclear);
  while (auto* result = next_result(connection)) {
    last.reset(result);
    const auto status = PQresultStatus(result);
    if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH ||
        PQstatus(connection) == CONNECTION_BAD)
      break;
  }
  return last.release();
}

PGresult* AnswerDeadline::execute(PGconn* connection, const std::string& statements) const {
  return PQsendQuery(connection, statements.c_str()) == 1 ? last_result(connection) : nullptr;
}

}  // namespace quadrille::postgres
