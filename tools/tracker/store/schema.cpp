#include "tracker/store/schema.hpp"

#include "postgres/session.hpp"

#include <span>
#include <thread>

namespace quadrille::tracker {
namespace {

using postgres::Session;
using postgres::Statement;

/// Grows whenever the same events are folded into other rows: what an older program has begun is then not gone on with.
constexpr int fold_format = 2;

// One statement each: a prepared statement holds one.
constexpr Statement make_schema{"create the tracker's schema", "CREATE SCHEMA IF NOT EXISTS tracker"};
constexpr Statement make_generations{"create the tracker's generations",
                                     "CREATE TABLE IF NOT EXISTS tracker.generation (number integer PRIMARY KEY, "
                                     "served boolean NOT NULL DEFAULT false)"};
constexpr Statement make_contracts{
    "create the tracker's contracts",
    "CREATE TABLE IF NOT EXISTS tracker.contract (participant text NOT NULL, fingerprint text NOT NULL, registration "
    "bytea NOT NULL, PRIMARY KEY (participant, fingerprint))"};
// A statement that waits for a lock blocks all later ones on that table, so it must not wait long.
constexpr Statement wait_briefly{"limit the wait for locks", "SELECT set_config('lock_timeout', '200ms', true)"};
constexpr Statement find_column{"find a column",
                                "SELECT FROM pg_attribute WHERE attrelid = to_regclass($1) AND attname = $2"};
constexpr Statement lock{"lock the tracker's generations", "LOCK TABLE tracker.generation IN EXCLUSIVE MODE"};
constexpr Statement find_served{"find the served generation", "SELECT number FROM tracker.generation WHERE served"};
constexpr Statement find_all{"find generations", "SELECT number FROM tracker.generation ORDER BY number"};
constexpr Statement add{"add a generation",
                        "INSERT INTO tracker.generation (number, fold_format) SELECT coalesce(max(number), 0) + 1, "
                        "$1::integer FROM tracker.generation RETURNING number"};
constexpr Statement find_unfinished{"find an unfinished generation",
                                    "SELECT max(number) FROM tracker.generation WHERE number > $1::integer AND "
                                    "fold_format = $2::integer"};
constexpr Statement set_served{"serve a generation", "UPDATE tracker.generation SET served = (number = $1::integer)"};
constexpr Statement forget{"delete a generation", "DELETE FROM tracker.generation WHERE number = $1::integer"};

constexpr Statement find_unidentified{"check a replica identity",
                                      "SELECT FROM pg_class WHERE oid = to_regclass($1) AND relreplident <> 'f'"};
// The table has one row and no key. Under a publication, PostgreSQL would refuse to update it.
constexpr const char* identify_position = "ALTER TABLE %.position REPLICA IDENTITY FULL";

// Times are microseconds since 1970. `summary` is the line of the list as JSON. Ids and keys are compared byte by byte,
// so that an index finds how they begin whatever the database's language is.
constexpr const char* tables[] = {
    "CREATE TABLE %.saga (saga_id text COLLATE \"C\" NOT NULL, part integer NOT NULL, saga text NOT NULL, key text "
    "COLLATE \"C\" NOT NULL, state "
    "smallint NOT NULL, started bigint NOT NULL, ended bigint, deadline bigint, stuck_class smallint, error text NOT "
    "NULL, resolved boolean NOT NULL, summary text NOT NULL, PRIMARY KEY (saga_id, part))",
    // With the key, so that passing over those with another one reads no row.
    "CREATE INDEX ON %.saga (state, started, saga_id, part) INCLUDE (key, saga)",
    "CREATE INDEX ON %.saga (saga, state, started, saga_id, part)",
    "CREATE INDEX ON %.saga (key, state, started)",
    "CREATE INDEX ON %.saga (deadline) WHERE state IN (1, 2)",
    "CREATE INDEX ON %.saga (ended) WHERE state IN (3, 4)",
    "CREATE TABLE %.waiting (saga_id text COLLATE \"C\" NOT NULL, part integer NOT NULL, step text NOT NULL, since "
    "bigint NOT NULL, "
    "PRIMARY KEY (saga_id, part, step))",
    "CREATE INDEX ON %.waiting (step, since, saga_id, part)",
    "CREATE TABLE %.trail (saga_id text COLLATE \"C\" PRIMARY KEY, events bytea NOT NULL)",
    "CREATE TABLE %.passed (participant text NOT NULL, event text NOT NULL, count bigint NOT NULL, latest bigint NOT "
    "NULL DEFAULT 0, PRIMARY KEY (participant, event))",
    "CREATE TABLE %.position (sequence bigint NOT NULL, stream_created text NOT NULL, published bigint NOT NULL "
    "DEFAULT 0)",
    identify_position,
    "INSERT INTO %.position VALUES (0, '')",
};

// What release 0.7.0 lacks. `field` is the index of searchable values, and `action` the list of operator actions.
constexpr const char* later_tables[] = {
    "ALTER TABLE %.saga ADD COLUMN stuck_step text NOT NULL DEFAULT '', ADD COLUMN cause text NOT NULL DEFAULT ''",
    "CREATE TABLE %.field (saga_id text COLLATE \"C\" NOT NULL, name text COLLATE \"C\" NOT NULL, value text COLLATE "
    "\"C\" NOT NULL, started bigint NOT NULL, PRIMARY KEY (saga_id, name, value))",
    "CREATE INDEX ON %.field (value, started, saga_id) INCLUDE (name)",
    "CREATE TABLE %.action (event_id text COLLATE \"C\" PRIMARY KEY, saga_id text COLLATE \"C\" NOT NULL, at bigint "
    "NOT NULL, who text NOT NULL, summary text NOT NULL)",
    "CREATE INDEX ON %.action (at, event_id)",
    "CREATE INDEX ON %.action (saga_id)",
};

void run_in(Session& session, const std::string& schema, std::span<const char* const> statements) {
  for (std::string text : statements) session.run_once(text.replace(text.find('%'), 1, schema), {});
}

int make_generation(Session& session) {
  const auto number = static_cast<int>(session.run(add, {std::to_string(fold_format)}).number(0, 0));
  const auto schema = schema_of(number);
  session.run_once("CREATE SCHEMA " + schema, {});
  run_in(session, schema, tables);
  run_in(session, schema, later_tables);
  return number;
}

/// ALTER TABLE locks the table even if the column exists, and would wait for a backup at every start.
void add_column(Session& session, const std::string& table, const std::string& column, const std::string& type) {
  if (session.run(find_column, {table, column}).empty())
    session.run_once("ALTER TABLE " + table + " ADD COLUMN IF NOT EXISTS " + column + " " + type, {});
}

/// Upgrades the tables of an older tracker.
void add_columns(Session& session) {
  add_column(session, "tracker.generation", "fold_format", "integer NOT NULL DEFAULT 0");
  add_column(session, "tracker.contract", "retired", "boolean NOT NULL DEFAULT false");
  const auto known = session.run(find_all);
  for (std::size_t i = 0; i < known.size(); ++i) {
    const auto schema = schema_of(static_cast<int>(known.number(i, 0)));
    add_column(session, schema + ".position", "published", "bigint NOT NULL DEFAULT 0");
    add_column(session, schema + ".passed", "latest", "bigint NOT NULL DEFAULT 0");
    if (session.run(find_column, {schema + ".saga", "cause"}).empty()) run_in(session, schema, later_tables);
    if (!session.run(find_unidentified, {schema + ".position"}).empty()) run_in(session, schema, {&identify_position, 1});
  }
}

/// Runs DDL that gives way to the locks of others. Returns the error if it has given way.
std::exception_ptr try_change(postgres::Pool& pool, const std::function<void(Session&)>& change) {
  Session session(pool);
  session.run(wait_briefly);  // an unreachable server throws here
  try {
    change(session);
    session.commit();
    return nullptr;
  } catch (const Error& error) {
    if (error.disposition() != Disposition::retry) throw;
    return std::current_exception();
  }
}

}  // namespace

std::string schema_of(int generation) { return "tracker_" + std::to_string(generation); }

int prepare(postgres::Pool& pool) {
  const auto upgrade = [](Session& session) {
    session.run(make_schema);
    session.run(make_generations);
    session.run(make_contracts);
    add_columns(session);
  };
  constexpr int max_tries = 10;  // then the caller reports the cause, and calls again
  for (int tries = 1; const auto error = try_change(pool, upgrade); ++tries) {
    if (tries == max_tries) std::rethrow_exception(error);
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  Session session(pool);
  session.run(lock);
  const auto served = session.run(find_served);
  if (!served.empty()) {
    session.commit();
    return static_cast<int>(served.number(0, 0));
  }
  const auto number = make_generation(session);
  session.run(set_served, {std::to_string(number)});
  session.commit();
  return number;
}

int add_generation(postgres::Pool& pool) {
  Session session(pool);
  session.run(lock);
  const auto number = make_generation(session);
  session.commit();
  return number;
}

int copy_generation(postgres::Pool& pool, int other, std::uint64_t sequence) {
  Session session(pool);
  session.run(lock);
  const auto number = make_generation(session);
  const auto from = schema_of(other);
  const auto to = schema_of(number);
  session.run_once("SET LOCAL statement_timeout = 0", {});  // with a million sagas a table takes its time
  for (const std::string table : {"saga", "waiting", "trail", "passed", "field", "action"})
    session.run_once("INSERT INTO " + to + "." + table + " SELECT * FROM " + from + "." + table, {});
  session.run_once("UPDATE " + to +
                       ".position SET sequence = $1::bigint, stream_created = (SELECT stream_created FROM " + from +
                       ".position)",
                   std::vector{std::to_string(sequence - 1)});
  session.commit();
  return number;
}

std::vector<int> generations(postgres::Pool& pool) {
  Session session(pool);
  const auto rows = session.run(find_all);
  std::vector<int> numbers;
  for (std::size_t i = 0; i < rows.size(); ++i) numbers.push_back(static_cast<int>(rows.number(i, 0)));
  return numbers;
}

std::optional<int> unfinished_generation(postgres::Pool& pool, int served) {
  Session session(pool);
  const auto found = session.run(find_unfinished, {std::to_string(served), std::to_string(fold_format)});
  return found.is_null(0, 0) ? std::nullopt : std::optional(static_cast<int>(found.number(0, 0)));
}

void serve_generation(postgres::Pool& pool, int generation) {
  Session session(pool);
  session.run(lock);
  session.run(set_served, {std::to_string(generation)});
  session.commit();
}

bool drop_generation(postgres::Pool& pool, int generation) {
  return !try_change(pool, [generation](Session& session) {
    session.run(lock);
    session.run_once("DROP SCHEMA IF EXISTS " + schema_of(generation) + " CASCADE", {});
    session.run(forget, {std::to_string(generation)});
  });
}

}  // namespace quadrille::tracker
