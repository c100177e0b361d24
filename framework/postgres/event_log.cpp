#include "postgres/event_log.hpp"

#include "postgres/array_text.hpp"
#include "postgres/batch_start.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace quadrille::postgres {
namespace {

#define EVENT_HEAD_COLUMNS                                                                               \
  "e.id, e.type, e.source, e.subject, e.category, e.key, e.version, e.saga_id, e.causation_id, e.hops, " \
  "e.contract, e.traceparent, (extract(epoch FROM e.recorded_at) * 1000000)::bigint, e.attempt, "
#define EVENT_COLUMNS EVENT_HEAD_COLUMNS "e.payload"

// OFFSET 0, here and elsewhere: one look into the index each. A join is planned once, for a table that may have been
// small then.
#define EVENTS_AFTER                                                                                                   \
  "SELECT * FROM quadrille.events e WHERE e.category = s.category AND e.key = s.key AND e.version > s.after ORDER BY " \
  "e.version LIMIT 500"
constexpr std::size_t events_per_page = 500;
// Null beyond 2 MB. The length of a value is known without reading it.
#define BOUNDED_PAYLOAD                                                                                             \
  "CASE WHEN sum(octet_length(e.payload)) OVER (ORDER BY e.category, e.key, e.version ROWS UNBOUNDED PRECEDING) - " \
  "octet_length(e.payload) < 2000000 THEN e.payload END"

constexpr Statement load_streams{"load streams",
                                 "SELECT " EVENT_HEAD_COLUMNS BOUNDED_PAYLOAD
                                 " FROM unnest($1::text[], $2::text[], $3::bigint[]) AS s (category, key, after) "
                                 "CROSS JOIN LATERAL (" EVENTS_AFTER ") AS e ORDER BY e.category, e.key, e.version",
                                 Statement::Effect::reads};

// A snapshot is a row like an event's, without a type. One statement: what is stored meanwhile leaves no gap.
constexpr Statement load_from_snapshots{
    "load streams from snapshots",
    "WITH s AS MATERIALIZED (SELECT s.category, s.key, greatest(s.after, n.version) AS after, n.version, n.state "
    "FROM unnest($1::text[], $2::text[], $3::bigint[]) AS s (category, key, after) LEFT JOIN LATERAL (SELECT * FROM "
    "quadrille.snapshots n WHERE n.category = s.category AND n.key = s.key AND n.shape = $4 AND n.version > s.after "
    "OFFSET 0) AS n ON true) "
    "SELECT '00000000-0000-0000-0000-000000000000'::uuid, '', '', '', s.category, s.key, s.version, '', '', 0, '', '', "
    "0::bigint, 1, s.state FROM s WHERE s.version IS NOT NULL UNION ALL SELECT " EVENT_HEAD_COLUMNS BOUNDED_PAYLOAD
    " FROM s CROSS JOIN LATERAL (" EVENTS_AFTER ") AS e ORDER BY 5, 6, 7",
    Statement::Effect::reads};

constexpr Statement find_erasure{"look for an erasure",
                                 "SELECT true FROM quadrille.snapshot_pauses WHERE category = $1 AND key = $2 "
                                 "AND until > to_timestamp($3::bigint / 1000000.0)",
                                 Statement::Effect::reads};

constexpr Statement keep_snapshot{
    "save a snapshot",
    "INSERT INTO quadrille.snapshots AS n (category, key, version, shape, state) VALUES ($1, $2, $3::bigint, $4, "
    "$5::bytea) ON CONFLICT (category, key) DO UPDATE SET version = excluded.version, shape = excluded.shape, state = "
    "excluded.state WHERE n.version < excluded.version OR n.shape <> excluded.shape"};

#define COLUMNS_OF_EVENTS                                                                                      \
  "$1::text[]::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::bigint[], $8::text[], " \
  "$9::text[], "                                                                                               \
  "$10::bigint[]::integer[], $11::text[], $12::text[], $13::bytea[], $14::bigint[]::integer[]"
#define TIME_OF_TRANSACTION "(extract(epoch FROM now()) * 1000000)::bigint"

constexpr Statement append_events{"append events",
                                  "SELECT p.position, " TIME_OF_TRANSACTION
                                  ", a.conflict FROM quadrille.append_events(" COLUMNS_OF_EVENTS
                                  ") AS a LEFT JOIN LATERAL unnest(a.positions) AS p (position) ON true"};

constexpr Statement append_or_fail{"append events at commit",
                                   "SELECT p.position, " TIME_OF_TRANSACTION
                                   " FROM unnest(quadrille.append_or_fail(" COLUMNS_OF_EVENTS ")) AS p (position)",
    Statement::Effect::joins};

constexpr Statement prepare_events{"check the aggregates of attempts",
                                   "SELECT quadrille.prepare_append($1::text[], $2::text[], $3::bigint[])"};

constexpr Statement find_settled{"find the position up to which all events are committed",
                                 "SELECT quadrille.settled_position()", Statement::Effect::reads};

// A page of large events is shorter than its limit, so only an empty page is the last.
constexpr Statement read_events{"read all events",
                                "SELECT " EVENT_COLUMNS
                                ", e.position FROM (SELECT *, sum(octet_length(payload)) OVER (ORDER BY position ROWS "
                                "UNBOUNDED PRECEDING) AS bytes "
                                "FROM quadrille.events WHERE position > $1::bigint AND position <= $2::bigint ORDER BY "
                                "position LIMIT $3::bigint) AS e "
                                "WHERE e.bytes - octet_length(e.payload) < 2000000 ORDER BY e.position",
                                Statement::Effect::reads};

// Ids that are no UUIDs are nobody's here, and no error.
constexpr Statement find_events{
    "find events",
    "SELECT " EVENT_HEAD_COLUMNS
    "'\\x', e.position, NOT EXISTS (SELECT FROM quadrille.outbox o WHERE o.position = e.position OFFSET 0) "
    "FROM quadrille.events e WHERE e.id = ANY (ARRAY(SELECT CASE WHEN g.id ~ "
    "'^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$' THEN g.id::uuid END FROM unnest($1::text[]) AS g (id))) "
    "ORDER BY e.position + 0"};

// OFFSET 0: one look into the index an entry. As a join it was merged with all events there are, from the first.
constexpr Statement oldest_entries{
    "read the outbox",
    "SELECT " EVENT_COLUMNS
    ", e.position FROM (SELECT e.*, sum(octet_length(e.payload)) OVER (ORDER BY o.position ROWS UNBOUNDED PRECEDING) "
    "AS bytes "
    "FROM (SELECT position FROM quadrille.outbox o WHERE position >= $2::bigint AND (cardinality($4::text[]) = 0 OR "
    "(SELECT category || ' ' || key FROM quadrille.events WHERE position = o.position) NOT IN (SELECT "
    "unnest($4::text[]))) "
    "ORDER BY position LIMIT $1::bigint) AS o "
    "CROSS JOIN LATERAL (SELECT * FROM quadrille.events e WHERE e.position = o.position OFFSET 0) AS e) AS e "
    "WHERE e.bytes - octet_length(e.payload) < $3::bigint ORDER BY e.position",
    Statement::Effect::reads};

// In one statement, so that there is nothing to undo where the lease is gone.
constexpr Statement remove_under_lease{
    "remove from the outbox under a lease",
    "WITH held AS (SELECT FROM quadrille.leases WHERE name = $2 AND epoch = $3::bigint AND owner = $4 FOR KEY SHARE), "
    "removed AS (DELETE FROM quadrille.outbox WHERE position = ANY ($1::bigint[]) AND EXISTS (SELECT FROM held) "
    "RETURNING position) "
    "SELECT (SELECT count(*) FROM held), (SELECT count(*) FROM removed), "
    "set_config('synchronous_commit', 'off', true)"};

// Does not wait for the disk: what a crash brings back is published once more.
constexpr Statement remove_entries{
    "remove from the outbox",
    "WITH removed AS (DELETE FROM quadrille.outbox WHERE position = ANY ($1::bigint[]) RETURNING position) "
    "SELECT count(*), set_config('synchronous_commit', 'off', true) FROM removed"};

// One statement, one snapshot: an event that can be seen had its entry seen with it.
constexpr Statement find_gone{
    "find published events",
    "SELECT e.position FROM unnest($1::bigint[]) AS p (position) CROSS JOIN LATERAL "
    "(SELECT e.position FROM quadrille.events e WHERE e.position = p.position OFFSET 0) AS e "
    "WHERE NOT EXISTS (SELECT FROM quadrille.outbox o WHERE o.position = e.position OFFSET 0)",
    Statement::Effect::reads};

BinaryArray array_of(std::span<const std::uint64_t> positions) {
  BinaryArray array;
  for (const auto position : positions) array.add(static_cast<std::int64_t>(position));
  return array;
}

constexpr Statement measure_outbox{
    "read the size and age of the outbox",
    "SELECT count(*), (extract(epoch FROM (SELECT e.recorded_at FROM quadrille.events e WHERE e.position = "
    "min(o.position))) * 1000000)::bigint "
    "FROM (SELECT position FROM quadrille.outbox WHERE position >= $2::bigint ORDER BY position LIMIT $1::bigint) AS o",
    Statement::Effect::reads};

constexpr std::size_t event_column_count = 15;

Event to_event(const Rows& rows, std::size_t row) {
  Event event;
  event.id = rows.text(row, 0);
  event.type = rows.text(row, 1);
  event.source = rows.text(row, 2);
  event.subject = rows.text(row, 3);
  event.stream = {rows.text(row, 4), rows.text(row, 5)};
  event.version = rows.count(row, 6);
  event.saga_id = rows.text(row, 7);
  event.causation_id = rows.text(row, 8);
  event.hops = static_cast<std::uint32_t>(rows.count(row, 9));
  event.contract = rows.text(row, 10);
  event.traceparent = rows.text(row, 11);
  event.recorded_at = rows.time(row, 12);
  event.attempt = static_cast<std::uint32_t>(rows.count(row, 13));
  event.payload = from_bytea(rows.view(row, 14));
  return event;
}

ParameterList columns_of_events(std::span<const Event> events) {
  std::array<BinaryArray, 14> columns;
  const bool repeated = std::ranges::any_of(events, [](const Event& event) { return event.attempt > 1; });
  for (const auto& event : events) {
    columns[0].add(event.id);
    columns[1].add(event.type);
    columns[2].add(event.source);
    columns[3].add(event.subject);
    columns[4].add(event.stream.category);
    columns[5].add(event.stream.key);
    columns[6].add(static_cast<std::int64_t>(event.version));
    columns[7].add(event.saga_id);
    columns[8].add(event.causation_id);
    columns[9].add(static_cast<std::int64_t>(event.hops));
    columns[10].add(event.contract);
    columns[11].add(event.traceparent);
    columns[12].add_bytes(event.payload);
    if (repeated) columns[13].add(static_cast<std::int64_t>(event.attempt));  // empty: all at the first
  }
  return {columns.begin(), columns.end()};
}

}  // namespace

Command ask_histories(std::span<const StreamRest> streams, std::string_view shape) {
  std::array<BinaryArray, 3> columns;
  for (const auto& [stream, after] : streams) {
    columns[0].add(stream.category);
    columns[1].add(stream.key);
    columns[2].add(static_cast<std::int64_t>(after));
  }
  Command command{.statement = shape.empty() ? &load_streams : &load_from_snapshots,
                  .parameters = {columns.begin(), columns.end()}};
  if (!shape.empty()) command.parameters.emplace_back(std::string(shape));
  return command;
}

std::map<StreamName, History> read_histories(const Rows& rows) {
  std::map<StreamName, History> histories;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    auto& history = histories[{rows.text(i, 4), rows.text(i, 5)}];
    history.has_more = rows.is_null(i, event_column_count - 1);
    if (history.has_more) continue;
    auto event = to_event(rows, i);
    if (event.type.empty())
      history.snapshot = {event.version, std::move(event.payload)};
    else
      history.events.push_back(std::move(event));
    history.has_more = history.events.size() == events_per_page;
  }
  return histories;
}

std::map<StreamName, History> PostgresEventLog::load_rest(std::span<const StreamRest> streams, std::string_view shape) {
  auto histories = load_page(streams, shape);
  for (const auto& [stream, after] : streams)
    if (const auto found = histories.find(stream);
        found != histories.end() && std::exchange(found->second.has_more, false))
      for_each(
          stream, [&](Event& event) { found->second.events.push_back(std::move(event)); },
          found->second.newest_or(after));
  return histories;
}

std::map<StreamName, History> PostgresEventLog::load_page(std::span<const StreamRest> streams, std::string_view shape) {
  if (streams.empty()) return {};
  return read_histories(session_.run(ask_histories(streams, shape)));
}

void PostgresEventLog::keep(const StreamName& stream, const Snapshot& snapshot, std::string_view shape) {
  session_.later(keep_snapshot, {stream.category, stream.key, std::to_string(snapshot.version), std::string(shape),
                                 to_bytea(snapshot.state)});
}

bool PostgresEventLog::was_erased_since(const StreamName& stream, TimePoint time) {
  return !session_.run(find_erasure, {stream.category, stream.key, micros(time)}).empty();
}

void PostgresEventLog::note(std::vector<Event> events, const Rows& places) {
  for (std::size_t i = 0; i < events.size(); ++i) {
    events[i].recorded_at = places.time(i, 1);
    recorded_.push_back({places.count(i, 0), std::move(events[i])});
  }
}

void PostgresEventLog::prepare_append(std::span<const StreamRest> streams) {
  session_.later(prepare_events, ask_histories(streams, {}).parameters);
}

void PostgresEventLog::append_last(std::vector<Event> events) {
  if (events.empty()) return;
  auto columns = columns_of_events(events);
  session_.later(append_or_fail, std::move(columns),
                 [this, events = std::move(events)](const Rows& places) mutable { note(std::move(events), places); });
}

void PostgresEventLog::append(std::vector<Event> events) {
  if (events.empty()) return;
  const auto answer = session_.run(append_events, columns_of_events(events));
  if (!answer.is_null(0, 2)) throw VersionConflict(answer.text(0, 2));
  note(std::move(events), answer);
}

std::vector<EventLog::Place> PostgresEventLog::find(std::span<const std::string> ids) {
  const auto rows = session_.run(find_events, {array_of(ids)});
  std::vector<Place> places;
  for (std::size_t i = 0; i < rows.size(); ++i)
    places.push_back({to_event(rows, i), rows.count(i, event_column_count), rows.truth(i, event_column_count + 1)});
  return places;
}

std::vector<std::pair<EventLog::Position, Event>> PostgresEventLog::read_all(Position after, std::size_t limit) {
  const auto settled = session_.run(find_settled).text(0, 0);  // before the snapshot of the next statement
  const auto rows = session_.run(read_events, {std::to_string(after.position), settled, std::to_string(limit)});
  std::vector<std::pair<Position, Event>> events;
  for (std::size_t i = 0; i < rows.size(); ++i)
    events.emplace_back(Position{.position = rows.count(i, event_column_count)}, to_event(rows, i));
  return events;
}

std::vector<Outbox::Entry> PostgresOutbox::oldest_except(std::span<const StreamName> streams, std::size_t limit) {
  BinaryArray skipped;
  for (const auto& stream : streams) skipped.add(stream.category + " " + stream.key);
  const auto rows =
      session_.run(oldest_entries, {std::to_string(limit), std::to_string(first_), std::to_string(max_bytes), skipped});
  std::vector<Entry> entries;
  for (std::size_t i = 0; i < rows.size(); ++i)
    entries.push_back({rows.count(i, event_column_count), to_event(rows, i)});
  return entries;
}

std::vector<std::uint64_t> PostgresOutbox::remove(std::span<const std::uint64_t> positions) {
  if (positions.empty()) return {};
  if (session_.run(remove_entries, {array_of(positions)}).count(0, 0) == positions.size())
    return {positions.begin(), positions.end()};
  return gone(positions);
}

std::optional<std::vector<std::uint64_t>> remove_published(Pool& pool, std::span<const std::uint64_t> positions,
                                                           const Lease& lease, std::string_view owner) {
  {
    Session session(pool);
    const auto rows = session.run_and_commit(
        {.statement = &remove_under_lease,
         .parameters = {array_of(positions), lease.name, std::to_string(lease.epoch), std::string(owner)}});
    if (rows.count(0, 0) == 0) return std::nullopt;
    if (rows.count(0, 1) == positions.size()) return std::vector(positions.begin(), positions.end());
  }
  Session session(pool);
  return PostgresOutbox(session).gone(positions);
}

std::vector<std::uint64_t> PostgresOutbox::gone(std::span<const std::uint64_t> positions) {
  const auto rows = session_.run(find_gone, {array_of(positions)});
  std::vector<std::uint64_t> found;
  for (std::size_t i = 0; i < rows.size(); ++i) found.push_back(rows.count(i, 0));
  return found;
}

Outbox::Backlog PostgresOutbox::backlog(std::uint64_t most) {
  const auto rows = session_.run(measure_outbox, {std::to_string(most), std::to_string(first_)});
  Backlog backlog{rows.count(0, 0), {}};
  if (!rows.is_null(0, 1)) backlog.oldest = rows.time(0, 1);
  return backlog;
}

}  // namespace quadrille::postgres
