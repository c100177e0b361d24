#include "postgres/session_setup.hpp"

#include "postgres/answer_deadline.hpp"
#include "postgres/array_text.hpp"
#include "postgres/conninfo.hpp"
#include "postgres/rows.hpp"
#include "postgres/translate.hpp"

#include <libpq-fe.h>

#include <algorithm>
#include <array>

namespace quadrille::postgres {
namespace {

/// Settings that this server version lacks produce no row.
constexpr const char* plan_settings =
    "SELECT pg_catalog.pg_backend_pid(), s.name, s.setting, s.source = 'client', "
    "pg_catalog.format('%L, %L', s.name, w.value), "
    "(SELECT string_agg(format('pg_catalog.set_config(%L, %L, false), ', name, current_setting(name)), '') FROM "
    "(SELECT name FROM pg_catalog.pg_settings WHERE source = 'session' AND context = 'user' AND name !~ "
    "'^transaction_' "
    "UNION ALL SELECT 'role') AS initial), "
    "current_setting('role') "
    "FROM unnest($1::text[], $2::text[]) AS w (name, value) "
    "JOIN pg_catalog.pg_settings s ON s.name = w.name";

/// Data would be misread or misplaced with other values.
Keywords required_settings(const PostgresSettings& settings) {
  Keywords required{{"bytea_output", "hex"}, {"standard_conforming_strings", "on"}, {"array_nulls", "on"}};
  if (!settings.search_path.empty()) required["search_path"] = settings.search_path;
  return required;
}

/// Planning takes longer than a step, and a plan made for a nearly empty table would keep scanning all of it.
Keywords planner_settings() {
  return {{"plan_cache_mode", "force_generic_plan"}, {"enable_seqscan", "off"}, {"jit", "off"}};
}

/// These replace the defaults of server, database and role, but not the client's own `options`.
Keywords preferred_settings(const PostgresSettings& settings) {
  Keywords preferred{{"statement_timeout", std::to_string(settings.statement_timeout.count())},
                     {"idle_in_transaction_session_timeout", std::to_string(server_idle_timeout(settings).count())},
                     {"idle_session_timeout", "0"},
                     {"transaction_timeout", "0"},
                     {"lock_timeout", "0"},
                     {"TimeZone", "UTC"}};
  if (!settings.reads_only) preferred["synchronous_commit"] = settings.durable_commits ? "on" : "off";
  if (settings.looks_up) preferred.merge(planner_settings());
  return preferred;
}

Rows query_settings(PGconn* connection, const Keywords& wanted) {
  ArrayText names;
  ArrayText values;
  for (const auto& [name, value] : wanted) {
    names.add(name);
    values.add(value);
  }
  const std::array<std::string, 2> arrays{names.str(), values.str()};
  const std::array parameters{arrays[0].c_str(), arrays[1].c_str()};
  PQsendQueryParams(connection, plan_settings, 2, nullptr, parameters.data(), nullptr, nullptr, 0);
  Rows rows(AnswerDeadline("").last_result(connection));
  constexpr const char* doing = "read the session's settings";
  if (rows.missing()) throw failure_of(doing, "", PQerrorMessage(connection));
  if (const auto failure = rows.failure(doing)) std::rethrow_exception(failure);
  return rows;
}

/// PgBouncer does from 1.21, with max_prepared_statements. It then gives the server its own name for a statement.
bool carries_prepared_statements(PGconn* connection) {
  constexpr const char* name = "quadrille_probe";
  constexpr const char* probe =
      "SELECT name FROM pg_catalog.pg_prepared_statements WHERE statement = pg_catalog.current_query()";
  const auto result = [connection](int /*sent*/) {
    constexpr const char* doing = "test the pooler";
    Rows rows(AnswerDeadline("").last_result(connection));
    if (rows.missing()) throw failure_of(doing, "", PQerrorMessage(connection));
    return rows;
  };
  result(PQsendQuery(connection, "BEGIN"));
  result(PQsendPrepare(connection, name, probe, 0, nullptr));
  const auto found = result(PQsendQueryPrepared(connection, name, 0, nullptr, nullptr, nullptr, 0));
  const bool carries = found.succeeded() && !found.empty() && found.view(0, 0).starts_with("PGBOUNCER_");
  if (!carries) result(PQsendQuery(connection, "DEALLOCATE quadrille_probe"));
  result(PQsendQuery(connection, "ROLLBACK"));
  return carries;
}

}  // namespace

std::chrono::milliseconds server_idle_timeout(const PostgresSettings& settings) {
  constexpr std::chrono::milliseconds shortest{2'000};  // a busy machine must not look frozen
  return std::clamp(settings.frozen_timeout, shortest, max_idle_in_transaction);
}

SessionSetup plan_session(pg_conn* connection, const PostgresSettings& settings) {
  const auto required = required_settings(settings);
  auto wanted = required;
  wanted.merge(preferred_settings(settings));
  const auto rows = query_settings(connection, wanted);
  // A pooler invents the process id that it announces at login. It does not reveal its mode.
  const bool detected = settings.pooling == Pooling::detect && rows.number(0, 0) != PQbackendPID(connection);
  SessionSetup setup{.shared = detected || settings.pooling == Pooling::transaction};
  setup.prepares = !setup.shared || carries_prepared_statements(connection);
  if (detected)
    settings.pooler_detected(
        std::string("PostgreSQL is behind a connection pooler: polling replaces LISTEN") +
        (setup.prepares
             ? ""
             : ", and statements are not prepared, which needs max_prepared_statements in PgBouncer 1.21 or later") +
        ". If the pooler runs in session mode, --database-pooling session is faster");
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const auto name = rows.text(i, 1);
    if (rows.truth(i, 3) && !required.contains(name)) continue;
    // Every other level is durable, and the choice between them is the administrator's.
    if (name == "synchronous_commit" && settings.durable_commits && rows.view(i, 2) != "off") continue;
    setup.query += setup.query.empty() ? "SELECT " : ", ";
    setup.query += "pg_catalog.set_config(" + rows.text(i, 4) + (setup.shared ? ", true)" : ", false)");
    if (!planner_settings().contains(name)) continue;
    setup.tune += ", pg_catalog.set_config(" + rows.text(i, 4) + ", true)";
    setup.untune += ", pg_catalog.set_config('" + name + "', NULL, true)";
  }
  setup.has_pooler = setup.shared || rows.number(0, 0) != PQbackendPID(connection);
  setup.role = rows.text(0, 6);
  setup.restore = setup.query + ", pg_catalog.pg_advisory_unlock_all()";
  setup.restore.insert(std::string_view("SELECT ").size(), rows.text(0, 5));
  return setup;
}

}  // namespace quadrille::postgres
