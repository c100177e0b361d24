// Implements pending_messages.hpp on the table quadrille.waiting.
#include "ports/catching_up_reason.hpp"
#include "ports/wait_name.hpp"
#include "postgres/array_text.hpp"
#include "postgres/batch_start.hpp"
#include "postgres/pending_messages.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace quadrille::postgres {
namespace {

// Each lookup is written so that one index alone applies to it; see migrations/framework/0025_pending_indexes.sql.
#define MINE(table) table ".consumer || '' = $1 "
#define LEFT_TO_THIS_VERSION MINE("l") "AND (l.left_type <> '') IS TRUE AND (l.left_type = ANY ($4::text[])) IS TRUE "
#define NOT_PARKED MINE("w") "AND (w.state <> 4) IS TRUE "

constexpr Statement find_streams{
    "find waiting streams",
    "SELECT s.category, s.key, o.version FROM unnest($2::text[], $3::text[]) AS s (category, key) CROSS JOIN LATERAL "
    "(SELECT least((SELECT w.version FROM quadrille.waiting w WHERE " MINE("w") "AND w.category = s.category AND "
    "w.key = s.key ORDER BY w.version LIMIT 1), (SELECT l.left_version FROM quadrille.waiting l WHERE " LEFT_TO_THIS_VERSION
    "AND l.left_category = s.category AND l.left_key = s.key ORDER BY l.left_version LIMIT 1)) OFFSET 0) AS o (version) "
    "WHERE o.version IS NOT NULL",
    Statement::Effect::reads};

// A duplicate of a stuck message that the inbox has forgotten must not take its place.
constexpr Statement put{
    "store pending messages",
    "INSERT INTO quadrille.waiting AS w (consumer, message_id, category, key, version, state, reason, attempts, "
    "due_at, subject, headers, payload, reason_class, step, stuck, first_failed_at, sequence, left_type, "
    "left_category, left_key, "
    "left_version, item, since) "
    "SELECT $1, g.message_id, g.category, g.key, g.version, g.state, g.reason, g.attempts, to_timestamp(g.due / "
    "1000000.0), g.subject, g.headers, g.payload, g.reason_class, g.step, g.stuck, to_timestamp(g.failed / 1000000.0), "
    "g.sequence, g.left_type, g.left_category, g.left_key, g.left_version, g.item, "
    "CASE WHEN g.item = '' AND (g.left_type = '' OR g.key = '') THEN now() ELSE 'infinity' END "
    "FROM unnest($2::text[], $3::text[], $4::text[], $5::bigint[], $6::smallint[], $7::text[], $8::integer[], "
    "$9::bigint[], $10::bytea[], $11::bytea[], $12::bytea[], $13::smallint[], $14::text[], $15::boolean[], "
    "$16::bigint[], $17::bigint[], $18::text[], $19::text[], $20::text[], $21::bigint[], $22::text[]) "
    "AS g (message_id, category, key, version, state, reason, attempts, due, subject, headers, payload, reason_class, "
    "step, stuck, failed, sequence, left_type, left_category, left_key, left_version, item) "
    "ON CONFLICT (consumer, message_id) DO UPDATE SET state = excluded.state, reason = excluded.reason, attempts = "
    "excluded.attempts, due_at = excluded.due_at, reason_class = excluded.reason_class, step = excluded.step, stuck = "
    "excluded.stuck, first_failed_at = excluded.first_failed_at, headers = excluded.headers, payload = "
    "excluded.payload WHERE excluded.stuck OR NOT w.stuck"};

constexpr Statement wake_after_item{"unblock the message after a fan-out item",
                                    "UPDATE quadrille.waiting w SET state = 1, due_at = first_failed_at WHERE " MINE(
                                        "w") "AND category = $2 AND key = $3 AND version = $4::bigint + 1 AND "
                                             "(state = 3) IS TRUE"};

#define COLUMNS_WITH(payload)                                                                                         \
  "w.message_id, w.category, w.key, w.version, w.state, w.reason, w.attempts, (extract(epoch FROM w.due_at) * "       \
  "1000000)::bigint, w.subject, w.headers, " payload                                                                  \
  ", w.reason_class, w.step, w.stuck, "                                                                               \
  "(extract(epoch FROM w.first_failed_at) * 1000000)::bigint, w.sequence, w.left_type, w.left_category, w.left_key, " \
  "w.left_version, w.item "
#define WAITING_COLUMNS COLUMNS_WITH("w.payload")

// The wait_name of a message that follows others is in the column `key`, and its `item` is empty. An earlier release
// would run an item at once, but runs this row after all that its stream has passed before it.
#define L_NAME "(l.item || l.key)"
#define L_IS_WAIT "left(" L_NAME ", 6) IN ('waits ', 'after ') "
#define CONFLICTS_WITH_L                                                     \
  "(w.key = '' OR NOT " L_IS_WAIT "OR substr(w.key, 7, 64) = substr(" L_NAME \
  ", 7, 64) OR substr(w.key, 72) = '*' OR "                                  \
  "substr(" L_NAME ", 72) IN ('*', substr(w.key, 72))) "

// Nothing before it waits: neither in its stream, nor of what was left to versions like this one, which reacts to $4.
// Pending items count only for a message in the state `behind`, because any other may be able to join them.
// Rows with a wait_name never count, because each later message either passes or follows them.
#define IS_HEAD \
  "NOT EXISTS (SELECT FROM quadrille.waiting o WHERE " MINE("o") "AND o.category = w.category " \
  "AND o.key = w.key AND o.version < w.version OFFSET 0) " \
  "AND NOT EXISTS (SELECT FROM quadrille.waiting l WHERE " LEFT_TO_THIS_VERSION \
  "AND l.left_category = w.category AND l.left_key = w.key AND l.left_version < w.version " \
  "AND (l.item = '' OR w.state = 3) AND NOT " L_IS_WAIT "OFFSET 0) "

#define IS_WANTED "w.step <> ALL ($5::text[]) AND w.message_id NOT IN (SELECT unnest($6::text[])) "

// These enclose a query, and cut off its rows.
#define FIRST_OF \
  "SELECT * FROM (SELECT r.*, sum(octet_length(r.payload)) OVER (ROWS UNBOUNDED PRECEDING) AS bytes FROM ("
#define UP_TO_2_MB ") AS r) AS r WHERE bytes - octet_length(payload) < 2000000"

// The recursion finds the distinct steps in the index, so the backlog of one step is not read to reach another.
constexpr Statement take{
    "take due pending messages", FIRST_OF
    "WITH RECURSIVE steps (name) AS (SELECT min(w.step COLLATE \"C\") FROM quadrille.waiting w WHERE " NOT_PARKED
    "UNION ALL SELECT (SELECT min(w.step COLLATE \"C\") FROM quadrille.waiting w WHERE " NOT_PARKED
    "AND w.step COLLATE \"C\" > name) "
    "FROM steps WHERE name IS NOT NULL) "
    "SELECT " WAITING_COLUMNS
    "FROM (SELECT name FROM steps WHERE name <> ALL ($5::text[]) OFFSET 0) AS s CROSS JOIN LATERAL "
    "(SELECT * FROM quadrille.waiting w WHERE " NOT_PARKED
    "AND w.step COLLATE \"C\" = s.name AND "
    "w.due_at <= to_timestamp($2::bigint / 1000000.0) AND " IS_WANTED
    "AND (w.item <> '' OR (w.left_type = '' AND " IS_HEAD
    ")) ORDER BY w.due_at LIMIT $3::bigint FOR UPDATE OF w SKIP LOCKED) AS w "
    "ORDER BY row_number() OVER (PARTITION BY w.step ORDER BY w.due_at, w.category, w.key, w.left_version), w.due_at, "
    "w.category, "
    "w.key "
    "LIMIT $3::bigint" UP_TO_2_MB};

constexpr Statement find_following{
    "find the next pending messages",
    FIRST_OF "SELECT " WAITING_COLUMNS
    "FROM unnest($2::text[], $3::text[], $4::bigint[]) AS s (category, key, version) CROSS JOIN LATERAL "
    "(SELECT * FROM quadrille.waiting w WHERE " MINE("w") "AND w.category = s.category AND w.key = s.key AND "
    "w.version > s.version ORDER BY w.version LIMIT $5::bigint) AS w ORDER BY w.version" UP_TO_2_MB,
    Statement::Effect::reads};

#define IS_UNTRIED(table) "(NOT " table ".stuck AND (" table ".attempts = 0 OR strpos(" table ".reason, $5::text) > 0)) "

// No index has the saga, which is in the headers. IN makes a hash table of each array.
// A stream is handled in order, so only its head can have failed.
constexpr Statement find_untried{
    "find pending messages that have not run",
    "SELECT " COLUMNS_WITH("''::bytea") "FROM (SELECT DISTINCT ON (saga, category, left_category, stream_key) * "
    "FROM (SELECT *, key || left_key AS stream_key, "
    "substring(rest FOR greatest(position('\\x00'::bytea IN rest) - 1, 0)) AS saga FROM "
    "(SELECT *, substring(headers FROM position('\\x00'::bytea || 'ce-sagaid' || '\\x00' IN headers) + 11) AS rest "
    "FROM quadrille.waiting u WHERE consumer = $1 AND " IS_UNTRIED("u")
    "AND (left_type = '' OR (item <> '' AND left(item, 6) <> 'waits ')) OFFSET 0) AS r) AS r "
    "WHERE saga IN (SELECT convert_to(unnest($2::text[]), 'UTF8')) OR stream_key IN (SELECT unnest($3::text[])) "
    "ORDER BY saga, category, left_category, stream_key, version, left_version) AS w "
    "WHERE w.item <> '' OR ((SELECT " IS_UNTRIED("o") "FROM quadrille.waiting o WHERE " MINE("o")
    "AND o.category = w.category AND o.key = w.key ORDER BY o.version LIMIT 1) "
    "AND NOT EXISTS (SELECT FROM quadrille.waiting l WHERE " LEFT_TO_THIS_VERSION
    "AND l.left_category = w.category AND l.left_key = w.key AND l.left_version < w.version "
    "AND NOT " IS_UNTRIED("l") "AND NOT " L_IS_WAIT "OFFSET 0))",
    Statement::Effect::reads};

constexpr Statement take_left{
    "take messages kept for this version",
    FIRST_OF "SELECT " WAITING_COLUMNS
    "FROM quadrille.waiting w WHERE " MINE("w") "AND w.left_type <> '' AND w.item = '' AND "
    "w.left_type = ANY ($4::text[]) AND "
    "(w.state = 4) IS FALSE AND ((w.attempts = 0 AND w.key = '') OR w.due_at <= to_timestamp($2::bigint / 1000000.0)) AND " IS_WANTED
    "AND NOT EXISTS (SELECT FROM quadrille.waiting l WHERE " LEFT_TO_THIS_VERSION
    "AND l.left_category = w.left_category AND l.left_key = w.left_key AND "
    "l.left_version < w.left_version AND " CONFLICTS_WITH_L "OFFSET 0) LIMIT $3::bigint FOR UPDATE OF w SKIP LOCKED" UP_TO_2_MB};

// A gap is over when the version before it was applied.
constexpr Statement take_gaps{"take pending messages whose gap has closed",
                              FIRST_OF "SELECT " WAITING_COLUMNS
                              "FROM quadrille.waiting w WHERE " MINE("w") "AND (w.state = 2) IS TRUE AND "
                              "w.due_at > to_timestamp($2::bigint / 1000000.0) AND w.version = "
                              "coalesce((SELECT a.version FROM quadrille.applied a WHERE a.consumer = w.consumer "
                              "AND a.category = w.category AND a.key = w.key), 0) + 1 AND " IS_WANTED "AND " IS_HEAD
                              "ORDER BY w.category || '', w.key LIMIT $3::bigint FOR UPDATE OF w SKIP LOCKED" UP_TO_2_MB};

// Whose deletion a trigger follows: what stood behind it is due.
constexpr Statement remove{"remove from the pending messages",
                           "DELETE FROM quadrille.waiting WHERE consumer = $1 AND message_id = $2"};

// The header of the saga stands in the bytes as name, NUL, value, NUL, like every header.
constexpr Statement look_around{
    "check for pending messages",
    FIRST_OF "SELECT " COLUMNS_WITH("CASE WHEN $10::boolean THEN w.payload ELSE '' END AS payload")
    "FROM quadrille.waiting w WHERE w.consumer = $1 "
    "AND ($2::text[] = '{}' OR w.message_id = ANY ($2::text[])) "
    "AND ($3::text = '' OR position('ce-sagaid'::bytea || '\\x00'::bytea || convert_to($3::text, 'UTF8') || "
    "'\\x00'::bytea IN w.headers) > 0) "
    "AND strpos(w.reason, $4::text) > 0 AND ($5::smallint = 0 OR w.reason_class = $5::smallint) "
    "AND (w.stuck OR NOT $6::boolean) "
    "AND ($9::text = '' OR (w.first_failed_at, w.message_id) > (to_timestamp($8::bigint / 1000000.0), $9::text)) "
    "ORDER BY w.first_failed_at, w.message_id LIMIT $7::bigint" UP_TO_2_MB};

constexpr Statement find_one{"find in the pending messages",
                             "SELECT " WAITING_COLUMNS
                             "FROM quadrille.waiting w WHERE w.consumer = $1 AND w.message_id = $2 FOR UPDATE OF w"};

constexpr Statement find_oldest{"find the head of a stream", "SELECT min(version) FROM quadrille.waiting w WHERE " MINE(
                                                                 "w") "AND category = $2 AND key = $3"};

constexpr Statement find_items{
    "find the fan-out items kept for a newer version",
    "SELECT " L_NAME " FROM quadrille.waiting l WHERE " MINE("l") "AND (l.left_type <> '') IS TRUE AND "
    "l.left_category = $2 AND l.left_key = $3",
    Statement::Effect::reads};

constexpr Statement count{"count the pending messages",
                          "SELECT w.state, w.stuck, w.reason_class, count(*) FROM (SELECT state, stuck, reason_class "
                          "FROM quadrille.waiting WHERE consumer = $1 LIMIT $2::bigint) AS w GROUP BY 1, 2, 3"};

/// Names and values one after the other, each ended by NUL, which no header can hold.
std::string headers_to_bytes(const std::map<std::string, std::string>& headers) {
  std::string bytes;
  for (const auto& [name, value] : headers) bytes.append(name).append(1, '\0').append(value).append(1, '\0');
  return bytes;
}

std::map<std::string, std::string> headers_from_bytes(const std::string& bytes) {
  std::map<std::string, std::string> headers;
  for (std::size_t begin = 0; begin < bytes.size();) {
    const auto name_end = bytes.find('\0', begin);
    const auto value_end = bytes.find('\0', name_end + 1);
    headers[bytes.substr(begin, name_end - begin)] = bytes.substr(name_end + 1, value_end - name_end - 1);
    begin = value_end + 1;
  }
  return headers;
}

struct Place {
  StreamName stream;
  std::uint64_t version = 0;
};
const Place nowhere;

void add_place(std::span<ArrayText, 3> columns, const Place& place) {
  columns[0].add(place.stream.category);
  columns[1].add(place.stream.key);
  columns[2].add(static_cast<std::int64_t>(place.version));
}

WaitingMessage to_waiting(const Rows& rows, std::size_t row) {
  WaitingMessage message;
  message.message_id = rows.text(row, 0);
  message.stream = {rows.text(row, 1), rows.text(row, 2)};
  message.version = rows.count(row, 3);
  message.state = static_cast<Waiting>(rows.number(row, 4));
  message.reason = rows.text(row, 5);
  message.attempts = static_cast<std::uint32_t>(rows.count(row, 6));
  message.due_at = rows.time(row, 7);
  message.message = {from_bytea(rows.view(row, 8)), headers_from_bytes(from_bytea(rows.view(row, 9))),
                     from_bytea(rows.view(row, 10))};
  message.reason_class = static_cast<ReasonClass>(rows.number(row, 11));
  message.step = rows.text(row, 12);
  message.stuck = rows.truth(row, 13);
  message.first_failed_at = rows.time(row, 14);
  message.sequence = rows.count(row, 15);
  message.left_type = rows.text(row, 16);
  message.item = rows.text(row, 20);
  if (!message.left_type.empty()) {
    message.item += message.stream.key;
    message.stream = {rows.text(row, 17), rows.text(row, 18)};
    message.version = rows.count(row, 19);
  }
  return message;
}

std::vector<WaitingMessage> to_waiting(const Rows& rows) {
  std::vector<WaitingMessage> messages;
  for (std::size_t i = 0; i < rows.size(); ++i) messages.push_back(to_waiting(rows, i));
  return messages;
}

}  // namespace

Command ask_waiting_streams(std::string_view consumer, std::span<const StreamName> streams,
                            std::span<const std::string> reacts) {
  auto parameters = consumer_and_streams(consumer, streams);
  parameters.emplace_back(BinaryArray(reacts));
  return {.statement = &find_streams, .parameters = std::move(parameters)};
}

std::map<StreamName, std::uint64_t> PostgresPendingMessages::waiting_streams(std::string_view consumer,
                                                                             std::span<const StreamName> streams,
                                                                             std::span<const std::string> reacts) {
  if (streams.empty()) return {};
  return read_applied(session_.run(ask_waiting_streams(consumer, streams, reacts)));
}

void PostgresPendingMessages::put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) {
  std::array<ArrayText, 21> columns;
  std::map<StreamName, std::uint64_t> last_items;
  for (const auto& message : messages) {
    if (!message.item.empty()) last_items[message.stream] = std::max(last_items[message.stream], message.version);
    columns[0].add(message.message_id);
    // Its place is in one of two triples of columns; the other one is empty.
    const bool left = !message.left_type.empty();
    const bool follows = message.item.starts_with(wait_name::follows);
    add_place(std::span(columns).subspan<1, 3>(),
              left ? Place{{"", follows ? message.item : ""}} : Place{message.stream, message.version});
    add_place(std::span(columns).subspan<17, 3>(), left ? Place{message.stream, message.version} : nowhere);
    columns[4].add(static_cast<std::int64_t>(message.state));
    columns[5].add(message.reason);
    columns[6].add(static_cast<std::int64_t>(message.attempts));
    columns[7].add(message.due_at.time_since_epoch().count());
    columns[8].add_bytes(message.message.subject);
    columns[9].add_bytes(headers_to_bytes(message.message.headers));
    columns[10].add_bytes(message.message.payload);
    columns[11].add(static_cast<std::int64_t>(message.reason_class));
    columns[12].add(message.step);
    columns[13].add(message.stuck ? "true" : "false");
    columns[14].add(message.first_failed_at.time_since_epoch().count());
    columns[15].add(static_cast<std::int64_t>(message.sequence));
    columns[16].add(message.left_type);
    columns[20].add(follows ? "" : message.item);
  }
  ParameterList parameters{std::string(consumer)};
  append_to(parameters, columns);
  session_.later(put, std::move(parameters));
  for (const auto& [stream, version] : last_items)
    session_.later(wake_after_item, {std::string(consumer), stream.category, stream.key, std::to_string(version)});
}

std::vector<WaitingMessage> PostgresPendingMessages::take_due(std::string_view consumer, TimePoint now,
                                                              std::size_t limit, std::span<const std::string> reacts,
                                                              const Skipped& skipped) {
  const ParameterList parameters{std::string(consumer),   micros(now),
                                 std::to_string(limit),   array_of(reacts),
                                 array_of(skipped.steps), array_of(skipped.message_ids)};
  std::vector<Command> commands;
  for (const auto* statement : {&take, &take_left, &take_gaps})
    commands.push_back({.statement = statement, .parameters = parameters});
  const auto answers = session_.run_all(std::move(commands));
  std::size_t later_rows = 0;
  for (const auto& rows : answers) later_rows += rows.size();
  std::vector<WaitingMessage> due;
  for (const auto& rows : answers) {
    later_rows -= rows.size();
    const auto end = limit - std::min(later_rows, (limit - due.size()) / 2);  // leaves a share to the later kinds
    for (std::size_t i = 0; i < rows.size() && due.size() < end; ++i) due.push_back(to_waiting(rows, i));
  }
  return due;
}

std::vector<WaitingMessage> PostgresPendingMessages::following(std::string_view consumer,
                                                               const std::map<StreamName, std::uint64_t>& versions,
                                                               std::size_t limit) {
  std::array<ArrayText, 3> columns;
  for (const auto& [stream, version] : versions) add_place(columns, {stream, version});
  ParameterList parameters{std::string(consumer)};
  append_to(parameters, columns);
  parameters.emplace_back(std::to_string(limit));
  return to_waiting(session_.run(find_following, std::move(parameters)));
}

std::vector<WaitingMessage> PostgresPendingMessages::untried(std::string_view consumer,
                                                             std::span<const std::string> saga_ids,
                                                             std::span<const std::string> keys,
                                                             std::span<const std::string> reacts) {
  return to_waiting(
      session_.run(find_untried, {std::string(consumer), array_of(saga_ids), array_of(keys), array_of(reacts), std::string(catching_up_reason)}));
}

void PostgresPendingMessages::remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) {
  for (const auto& id : message_ids) session_.later(remove, {std::string(consumer), id});
}

std::vector<WaitingMessage> PostgresPendingMessages::look(std::string_view consumer, const Filter& filter,
                                                          std::size_t limit) {
  const auto reason_class = filter.reason_class ? static_cast<int>(*filter.reason_class) : 0;
  return to_waiting(session_.run(
      look_around, {std::string(consumer), array_of(filter.message_ids), filter.saga_id, filter.reason,
                    std::to_string(reason_class), filter.stuck ? "true" : "false", std::to_string(limit),
                    micros(filter.after.first), filter.after.second, filter.needs_payloads ? "true" : "false"}));
}

std::optional<WaitingMessage> PostgresPendingMessages::find_waiting(std::string_view consumer,
                                                                    std::string_view message_id) {
  auto found = to_waiting(session_.run(find_one, {std::string(consumer), std::string(message_id)}));
  if (found.empty()) return std::nullopt;
  return std::move(found.front());
}

std::optional<std::uint64_t> PostgresPendingMessages::oldest_waiting(std::string_view consumer,
                                                                     const StreamName& stream) {
  const auto rows = session_.run(find_oldest, {std::string(consumer), stream.category, stream.key});
  if (rows.is_null(0, 0)) return std::nullopt;
  return rows.count(0, 0);
}

std::set<std::string> PostgresPendingMessages::passed_items(std::string_view consumer, const StreamName& stream) {
  const auto rows = session_.run(find_items, {std::string(consumer), stream.category, stream.key});
  std::set<std::string> items;
  for (std::size_t i = 0; i < rows.size(); ++i) items.insert(rows.text(i, 0));
  return items;
}

std::vector<PendingMessages::Count> PostgresPendingMessages::count_waiting(std::string_view consumer,
                                                                           std::uint64_t most) {
  const auto rows = session_.run(count, {std::string(consumer), std::to_string(most)});
  std::vector<Count> counts;
  for (std::size_t i = 0; i < rows.size(); ++i)
    counts.push_back({static_cast<Waiting>(rows.number(i, 0)), rows.truth(i, 1),
                      static_cast<ReasonClass>(rows.number(i, 2)), rows.count(i, 3)});
  return counts;
}

}  // namespace quadrille::postgres
