// Implements pending_messages.hpp on the table quadrille.waiting.
#include "postgres/array_text.hpp"
#include "postgres/batch_start.hpp"
#include "postgres/pending_messages.hpp"
#include "postgres/pending_rows.hpp"
#include "postgres/stored_states.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <utility>

namespace quadrille::postgres {
namespace {

// Each lookup is written so that one index alone applies to it; see migrations/framework/0025_pending_indexes.sql.
// A message that its stream has passed has its place in the columns left_*. $4 has the types that this version handles.

constexpr Statement find_streams{"find waiting streams", R"(
  SELECT s.category, s.key, oldest.version FROM unnest($2::text[], $3::text[]) AS s (category, key)
  CROSS JOIN LATERAL (SELECT least(
    (SELECT w.version FROM quadrille.waiting w
     WHERE w.consumer || '' = $1 AND w.category = s.category AND w.key = s.key ORDER BY w.version LIMIT 1),
    (SELECT p.left_version FROM quadrille.waiting p
     WHERE p.consumer || '' = $1 AND (p.left_type <> '') IS TRUE AND (p.left_type = ANY ($4::text[])) IS TRUE
       AND p.left_category = s.category AND p.left_key = s.key ORDER BY p.left_version LIMIT 1))
    OFFSET 0) AS oldest (version)
  WHERE oldest.version IS NOT NULL)",
                                 Statement::Effect::reads};

constexpr Statement wake_after_item{"unblock the message after a fan-out item", R"(
  UPDATE quadrille.waiting SET state = )" STATE_RETRY R"(, due_at = first_failed_at
  WHERE consumer || '' = $1 AND category = $2 AND key = $3 AND version = $4::bigint + 1 AND (state = )" STATE_BEHIND R"() IS TRUE)"};

// What the trigger wake_next does, for a removal whose snapshot may lack the next message.
constexpr Statement wake_head{"unblock the first message of a stream", R"(
  UPDATE quadrille.waiting SET state = CASE state WHEN )" STATE_BEHIND R"( THEN )" STATE_RETRY R"( ELSE state END, due_at = first_failed_at
  WHERE consumer = $1 AND (state IN (2, 3)) IS TRUE AND message_id = (SELECT message_id FROM quadrille.waiting
    WHERE consumer || '' = $1 AND category = $2 AND key = $3 ORDER BY version LIMIT 1))"};

constexpr Statement wake_awaited{"wake the notices whose wait has opened", R"(
  UPDATE quadrille.waiting SET reason = 'waits for its turn', waits_for = 'turn',
    due_at = CASE WHEN state = )" STATE_BEHIND R"( AND NOT stuck THEN due_at ELSE first_failed_at END,
    aggregate = $4, attempts = 0, state = CASE WHEN stuck THEN )" STATE_RETRY R"( ELSE state END
  WHERE consumer || '' = $1 AND category = $2 AND key = $3
    AND ((attempts = 0 AND NOT stuck) OR (stuck AND waits_for = 'saga')))"};

constexpr Statement wake_by_id{"wake a pending message", R"(
  UPDATE quadrille.waiting SET due_at = first_failed_at
  WHERE consumer = $1 AND message_id = $2 AND (attempts = 0 AND NOT stuck) IS TRUE)"};

// The lock keeps an older message until this commits, so the trigger of its removal sees the one that rests. A message
// whose older ones are all running stays due. This transaction has just written the rows, so their ctid holds.
constexpr Statement rest_behind_older{"let messages rest behind older ones", R"(
  UPDATE quadrille.waiting SET state = )" STATE_BEHIND R"(, due_at = first_failed_at + interval '5 minutes'
  WHERE ctid = ANY (ARRAY(
    SELECT w.ctid FROM unnest($2::text[]) AS given (id)
    CROSS JOIN LATERAL (SELECT ctid, * FROM quadrille.waiting w WHERE w.consumer = $1 AND w.message_id = given.id OFFSET 0) AS w
    CROSS JOIN LATERAL (SELECT FROM quadrille.waiting o
      WHERE o.consumer || '' = $1 AND o.category = w.category AND o.key = w.key AND o.version < w.version
      ORDER BY o.version LIMIT 1 FOR KEY SHARE SKIP LOCKED) AS older
    WHERE w.attempts = 0 AND NOT w.stuck AND (w.state = )" STATE_BEHIND R"( OR w.kind = 'notice'))))"};

// The recursion finds the distinct steps in the index, so the backlog of one step is not read to reach another.
// Earlier items hold up only a message in the state `behind`, because any other may be able to join them.
constexpr const char* due_messages = R"(
  WITH RECURSIVE steps (name) AS (
    SELECT min(step COLLATE "C") FROM quadrille.waiting WHERE consumer || '' = $1 AND (state <> )" STATE_PARKED R"() IS TRUE
    UNION ALL
    SELECT (SELECT min(step COLLATE "C") FROM quadrille.waiting
            WHERE consumer || '' = $1 AND (state <> )" STATE_PARKED R"() IS TRUE AND step COLLATE "C" > name)
    FROM steps WHERE name IS NOT NULL)
  SELECT w.* FROM (SELECT name FROM steps WHERE name <> ALL ($5::text[] || $7::text[]) OFFSET 0) AS s
  CROSS JOIN LATERAL (
    SELECT * FROM quadrille.waiting w
    WHERE w.consumer || '' = $1 AND (w.state <> )" STATE_PARKED R"() IS TRUE AND w.step COLLATE "C" = s.name
      AND w.due_at <= to_timestamp($2::bigint / 1000000.0) AND w.message_id NOT IN (SELECT unnest($6::text[]))
      AND (w.kind IN ('item', 'aside') OR (w.left_type = ''
        AND NOT EXISTS (SELECT FROM quadrille.waiting o
          WHERE o.consumer || '' = $1 AND o.category = w.category AND o.key = w.key AND o.version < w.version OFFSET 0)
        AND NOT EXISTS (SELECT FROM quadrille.waiting p
          WHERE p.consumer || '' = $1 AND (p.left_type <> '') IS TRUE AND (p.left_type = ANY ($4::text[])) IS TRUE
            AND p.left_category = w.category AND p.left_key = w.key AND p.left_version < w.version
            AND (p.kind = 'event' OR (p.kind = 'item' AND w.state = )" STATE_BEHIND R"()) OFFSET 0)))
    ORDER BY w.due_at LIMIT $3::bigint FOR UPDATE OF w SKIP LOCKED) AS w
  ORDER BY row_number() OVER (PARTITION BY w.step ORDER BY w.due_at, w.category, w.key, w.left_version),
    w.due_at, w.category, w.key
  LIMIT $3::bigint)";

// A retry may have an open call, so it goes before the backlog of its step.
constexpr const char* due_retries = R"(
  SELECT * FROM quadrille.waiting w
  WHERE (w.state = )" STATE_RETRY R"( AND w.attempts > 0) IS TRUE AND w.consumer || '' = $1
    AND w.due_at AT TIME ZONE 'UTC' <= to_timestamp($2::bigint / 1000000.0) AT TIME ZONE 'UTC'
    AND w.step <> ALL ($5::text[] || $7::text[]) AND w.message_id NOT IN (SELECT unnest($6::text[]))
    AND (w.kind IN ('item', 'aside') OR (w.left_type = ''
      AND NOT EXISTS (SELECT FROM quadrille.waiting o
        WHERE o.consumer || '' = $1 AND o.category = w.category AND o.key = w.key AND o.version < w.version OFFSET 0)
      AND NOT EXISTS (SELECT FROM quadrille.waiting p
        WHERE p.consumer || '' = $1 AND (p.left_type <> '') IS TRUE AND (p.left_type = ANY ($4::text[])) IS TRUE
          AND p.left_category = w.category AND p.left_key = w.key AND p.left_version < w.version OFFSET 0)))
  ORDER BY w.due_at AT TIME ZONE 'UTC' LIMIT $3::bigint / 2 FOR UPDATE OF w SKIP LOCKED)";

// The index waiting_left_types has only these two kinds. The last condition is PassedMessage::holds_up().
constexpr const char* kept_messages_and_followers =
    R"(
  SELECT * FROM quadrille.waiting w
  WHERE w.consumer || '' = $1 AND w.left_type <> '' AND w.kind NOT IN ('item', 'aside') AND w.left_type = ANY ($4::text[])
    AND (w.state = )" STATE_PARKED
    R"() IS FALSE AND w.step <> ALL ($5::text[]) AND (w.kind <> 'follower' OR w.step <> ALL ($7::text[]))
    AND ((w.attempts = 0 AND w.kind <> 'follower') OR w.due_at <= to_timestamp($2::bigint / 1000000.0))
    AND w.message_id NOT IN (SELECT unnest($6::text[]))
    AND NOT EXISTS (SELECT FROM quadrille.waiting p
      WHERE p.consumer || '' = $1 AND (p.left_type <> '') IS TRUE AND (p.left_type = ANY ($4::text[])) IS TRUE
        AND p.left_category = w.left_category AND p.left_key = w.left_key AND p.left_version < w.left_version
        AND (w.kind <> 'follower' OR p.kind NOT IN ('aside', 'follower') OR p.saga_id = w.saga_id
          OR p.aggregate = w.aggregate OR '*' IN (p.aggregate, w.aggregate)) OFFSET 0)
  LIMIT $3::bigint FOR UPDATE OF w SKIP LOCKED)";

constexpr const char* messages_after_closed_gaps = R"(
  SELECT * FROM quadrille.waiting w
  WHERE w.consumer || '' = $1 AND (w.state = )" STATE_GAP R"() IS TRUE AND w.due_at > to_timestamp($2::bigint / 1000000.0)
    AND w.version = 1 + coalesce((SELECT a.version FROM quadrille.applied a
      WHERE a.consumer = w.consumer AND a.category = w.category AND a.key = w.key), 0)
    AND w.step <> ALL ($5::text[] || $7::text[]) AND w.message_id NOT IN (SELECT unnest($6::text[]))
    AND NOT EXISTS (SELECT FROM quadrille.waiting o
      WHERE o.consumer || '' = $1 AND o.category = w.category AND o.key = w.key AND o.version < w.version OFFSET 0)
    AND NOT EXISTS (SELECT FROM quadrille.waiting p
      WHERE p.consumer || '' = $1 AND (p.left_type <> '') IS TRUE AND (p.left_type = ANY ($4::text[])) IS TRUE
        AND p.left_category = w.category AND p.left_key = w.key AND p.left_version < w.version
        AND p.kind = 'event' OFFSET 0)
  ORDER BY w.category || '', w.key LIMIT $3::bigint FOR UPDATE OF w SKIP LOCKED)";

constexpr const char* following_messages = R"(
  SELECT w.* FROM unnest($2::text[], $3::text[], $4::bigint[]) AS s (category, key, version)
  CROSS JOIN LATERAL (SELECT * FROM quadrille.waiting w
    WHERE w.consumer || '' = $1 AND w.category = s.category AND w.key = s.key AND w.version > s.version
    ORDER BY w.version LIMIT $5::bigint) AS w
  ORDER BY w.version)";

// IN makes a hash table of each array. A stream is handled in order, so only its head can have failed.
constexpr const char* untried_messages = R"(
  WITH pending AS NOT MATERIALIZED (
    SELECT *, NOT stuck AND waits_for <> 'saga' AND (attempts = 0 OR waits_for IN ('catch_up', 'other_version')) AS is_untried
    FROM quadrille.waiting)
  SELECT * FROM (
    SELECT DISTINCT ON (saga_id, aggregate, category, key, left_category, left_key) * FROM pending
    WHERE consumer = $1 AND is_untried AND (left_type = '' OR kind = 'item')
      AND (saga_id IN (SELECT unnest($2::text[])) OR key || left_key IN (SELECT unnest($3::text[]))
        OR aggregate IN (SELECT unnest($3::text[])))
    ORDER BY saga_id, aggregate, category, key, left_category, left_key, version, left_version) AS w
  WHERE w.kind = 'item' OR (
    (SELECT o.is_untried FROM pending o
     WHERE o.consumer || '' = $1 AND o.category = w.category AND o.key = w.key ORDER BY o.version LIMIT 1)
    AND NOT EXISTS (SELECT FROM pending p
      WHERE p.consumer || '' = $1 AND (p.left_type <> '') IS TRUE AND (p.left_type = ANY ($4::text[])) IS TRUE
        AND p.left_category = w.category AND p.left_key = w.key AND p.left_version < w.version
        AND NOT p.is_untried AND p.kind IN ('event', 'item') OFFSET 0)))";

constexpr const char* waiting_notices = R"(
  SELECT w.* FROM unnest($2::text[]) AS a (name) CROSS JOIN LATERAL (
    SELECT * FROM quadrille.waiting w
    WHERE (w.kind = 'notice' AND NOT w.stuck AND w.waits_for IN ('turn', 'call', 'provider', 'other_version')
        AND w.state <> )" STATE_BEHIND R"() IS TRUE
      AND w.consumer || '' = $1 AND w.aggregate COLLATE "C" = a.name
      AND NOT EXISTS (SELECT FROM quadrille.waiting o
        WHERE o.consumer || '' = $1 AND o.category = w.category AND o.key = w.key AND o.version < w.version OFFSET 0)
    ORDER BY w.version LIMIT $3::bigint) AS w
  ORDER BY w.version)";

constexpr const char* timers_of_sagas = R"(
  SELECT w.* FROM unnest($1::text[], $2::text[]) AS s (aggregate, saga_id) CROSS JOIN LATERAL (
    SELECT * FROM quadrille.waiting w
    WHERE (w.kind = 'timer') IS TRUE AND w.aggregate COLLATE "C" = s.aggregate AND w.saga_id COLLATE "C" = s.saga_id OFFSET 0) AS w)";

// A trigger then makes the next message of its stream due.
constexpr Statement remove{"remove from the pending messages",
                           "DELETE FROM quadrille.waiting WHERE consumer = $1 AND message_id = $2"};

constexpr const char* filtered_messages = R"(
  SELECT * FROM quadrille.waiting
  WHERE consumer = $1 AND ($2::text[] = '{}' OR message_id = ANY ($2::text[])) AND $3::text IN ('', saga_id)
    AND strpos(reason, $4::text) > 0 AND $5::smallint IN (0, reason_class) AND (stuck OR NOT $6::boolean)
    AND ($9::text = '' OR (first_failed_at, message_id) > (to_timestamp($8::bigint / 1000000.0), $9::text))
    AND $10::text IN ('', kind) AND $11::text IN ('', waits_for) AND (needs_settlement OR NOT $12::boolean)
  ORDER BY first_failed_at, message_id LIMIT $7::bigint)";

constexpr const char* locked_messages = R"(
  SELECT w.* FROM unnest($1::text[], $2::text[]) AS name (consumer, id) CROSS JOIN LATERAL
    (SELECT * FROM quadrille.waiting w WHERE w.consumer = name.consumer AND w.message_id = name.id FOR UPDATE) AS w)";

constexpr Statement find_oldest{
    "find the head of a stream",
    "SELECT min(version) FROM quadrille.waiting WHERE consumer || '' = $1 AND category = $2 AND key = $3"};

constexpr Statement find_passed{"find the messages that a stream has passed", R"(
  SELECT kind, saga_id, aggregate, fan_out, item_number FROM quadrille.waiting
  WHERE consumer || '' = $1 AND (left_type <> '') IS TRUE AND left_category = $2 AND left_key = $3)",
                                Statement::Effect::reads};

constexpr Statement count{"count the pending messages",
                          "SELECT w.state, w.stuck, w.reason_class, count(*) FROM (SELECT state, stuck, reason_class "
                          "FROM quadrille.waiting WHERE consumer = $1 LIMIT $2::bigint) AS w GROUP BY 1, 2, 3"};

void rest_behind(Session& session, std::string_view consumer, std::span<const WaitingMessage> messages) {
  std::vector<std::string> ids;
  for (const auto& message : messages)
    if (message.may_rest_behind()) ids.push_back(message.message_id);
  if (!ids.empty()) session.later(rest_behind_older, {std::string(consumer), BinaryArray(ids)});
}

struct PendingQueries {
  using Payloads = PendingQuery::Payloads;
  static constexpr auto reads = Statement::Effect::reads;
  PendingQuery retries{"take due retries", due_retries, Payloads::first_2_mb};
  PendingQuery due{"take due pending messages", due_messages, Payloads::first_2_mb};
  PendingQuery kept{"take messages kept for this version", kept_messages_and_followers, Payloads::first_2_mb};
  PendingQuery gaps{"take pending messages whose gap has closed", messages_after_closed_gaps, Payloads::first_2_mb};
  PendingQuery following{"find the next pending messages", following_messages, Payloads::first_2_mb, reads};
  PendingQuery untried{"find pending messages that have not run", untried_messages, Payloads::none, reads};
  PendingQuery notices{"find the notices that are in line", waiting_notices, Payloads::none, reads};
  PendingQuery timers{"find the pending timers of sagas", timers_of_sagas, Payloads::none, reads};
  PendingQuery look{"check for pending messages", filtered_messages, Payloads::first_2_mb, reads};
  PendingQuery list{"list pending messages", filtered_messages, Payloads::none, reads};
  PendingQuery lock{"find in the pending messages", locked_messages, Payloads::all};
};

/// They are never destroyed, because a Runtime with static storage may still use them.
const PendingQueries& pending_queries() {
  static const auto* const queries = new PendingQueries;
  return *queries;
}

}  // namespace

Command ask_pending(std::span<const PendingName> names) {
  BinaryArray consumers;
  BinaryArray ids;
  for (const auto& [consumer, id] : names) {
    consumers.add(consumer);
    ids.add(id);
  }
  return pending_queries().lock.with({consumers, ids});
}

Command ask_notices_in_line(std::string_view consumer, std::span<const std::string> aggregates, std::size_t limit) {
  return pending_queries().notices.with({std::string(consumer), BinaryArray(aggregates), std::to_string(limit)});
}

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
  store_pending(session_, consumer, messages, IfStored::replace);
  rest_behind(session_, consumer, messages);
  std::map<StreamName, std::uint64_t> last_items;
  for (const auto& message : messages)
    if (message.has_own_queue()) last_items[message.stream] = std::max(last_items[message.stream], message.version);
  for (const auto& [stream, version] : last_items)
    session_.later(wake_after_item, {std::string(consumer), stream.category, stream.key, std::to_string(version)});
}

void PostgresPendingMessages::add_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) {
  store_pending(session_, consumer, messages, IfStored::keep);
}

std::vector<WaitingMessage> PostgresPendingMessages::take_due(std::string_view consumer, TimePoint now,
                                                              std::size_t limit, std::span<const std::string> reacts,
                                                              const Skipped& skipped) {
  const ParameterList parameters{std::string(consumer),
                                 micros(now),
                                 std::to_string(limit),
                                 array_of(reacts),
                                 array_of(skipped.steps),
                                 array_of(skipped.message_ids),
                                 array_of(skipped.steps_unless_kept)};
  const auto& queries = pending_queries();
  const auto answers = session_.run_all({queries.retries.with(parameters), queries.due.with(parameters),
                                         queries.kept.with(parameters), queries.gaps.with(parameters)});
  std::size_t later_rows = 0;
  for (const auto& rows : answers) later_rows += rows.size();
  std::vector<WaitingMessage> due;
  std::set<std::string> ids;
  for (const auto& rows : answers) {
    later_rows -= rows.size();
    const auto end = limit - std::min(later_rows, (limit - due.size()) / 2);  // leaves a share to the later kinds
    for (auto& message : to_pending(rows))
      if (due.size() < end && ids.insert(message.message_id).second) due.push_back(std::move(message));
  }
  return due;
}

std::vector<WaitingMessage> PostgresPendingMessages::following(std::string_view consumer,
                                                               const std::map<StreamName, std::uint64_t>& versions,
                                                               std::size_t limit) {
  std::array<ArrayText, 3> columns;
  for (const auto& [stream, version] : versions) {
    columns[0].add(stream.category);
    columns[1].add(stream.key);
    columns[2].add(static_cast<std::int64_t>(version));
  }
  ParameterList parameters{std::string(consumer)};
  append_to(parameters, columns);
  parameters.emplace_back(std::to_string(limit));
  return to_pending(session_.run(pending_queries().following.with(std::move(parameters))));
}

std::vector<WaitingMessage> PostgresPendingMessages::untried(std::string_view consumer,
                                                             std::span<const std::string> saga_ids,
                                                             std::span<const std::string> keys,
                                                             std::span<const std::string> reacts) {
  return to_pending(session_.run(
      pending_queries().untried.with({std::string(consumer), array_of(saga_ids), array_of(keys), array_of(reacts)})));
}

std::vector<WaitingMessage> PostgresPendingMessages::notices_in_line(std::string_view consumer,
                                                                     std::span<const std::string> aggregates,
                                                                     std::size_t limit) {
  return to_pending(session_.run(ask_notices_in_line(consumer, aggregates, limit)));
}

std::vector<WaitingMessage> PostgresPendingMessages::timers_of(const std::set<SagaOnAggregate>& sagas) {
  BinaryArray aggregates;
  BinaryArray saga_ids;
  for (const auto& saga : sagas) {
    aggregates.add(saga.aggregate);
    saga_ids.add(saga.saga_id);
  }
  return to_pending(session_.run(pending_queries().timers.with({aggregates, saga_ids})));
}

void PostgresPendingMessages::wake_notices(std::string_view consumer,
                                           const std::map<StreamName, std::string>& aggregates) {
  for (const auto& [stream, aggregate] : aggregates) {
    const ParameterList parameters{std::string(consumer), stream.category, stream.key, aggregate};
    if (session_.is_serializable())
      session_.after_commit(wake_awaited, parameters);
    else
      session_.later(wake_awaited, parameters);
  }
}

void PostgresPendingMessages::wake_untried(std::string_view consumer, std::span<const std::string> message_ids) {
  for (const auto& id : message_ids) session_.later(wake_by_id, {std::string(consumer), id});
}

void PostgresPendingMessages::remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) {
  for (const auto& id : message_ids) {
    const auto removed = session_.is_serializable() ? find_waiting(consumer, id) : std::nullopt;
    if (removed && !removed->stream.category.empty())
      session_.after_commit(wake_head, {std::string(consumer), removed->stream.category, removed->stream.key});
    session_.later(remove, {std::string(consumer), id});
    // A command's retry is younger than the snapshot. A row that it does see may be stored again before the commit.
    if (session_.has_old_snapshot() && !removed) session_.after_commit(remove, {std::string(consumer), id});
  }
}

std::vector<WaitingMessage> PostgresPendingMessages::look(std::string_view consumer, const Filter& filter,
                                                          std::size_t limit) {
  const auto reason_class = filter.reason_class ? static_cast<int>(*filter.reason_class) : 0;
  const auto& query = filter.needs_payloads ? pending_queries().look : pending_queries().list;
  return to_pending(session_.run(query.with(
      {std::string(consumer), array_of(filter.message_ids), filter.saga_id, filter.reason, std::to_string(reason_class),
       filter.stuck ? "true" : "false", std::to_string(limit), micros(filter.after.first), filter.after.second,
       filter.kind ? stored_name(*filter.kind) : "", filter.waits_for ? stored_name(*filter.waits_for) : "",
       filter.needs_settlement ? "true" : "false"})));
}

std::optional<WaitingMessage> PostgresPendingMessages::find_waiting(std::string_view consumer,
                                                                    std::string_view message_id) {
  const PendingName name(consumer, message_id);
  auto found = to_pending(session_.run(ask_pending(std::span(&name, 1))));
  if (found.empty()) return std::nullopt;
  return std::move(found.front());
}

std::optional<std::uint64_t> PostgresPendingMessages::oldest_waiting(std::string_view consumer,
                                                                     const StreamName& stream) {
  const auto rows = session_.run(find_oldest, {std::string(consumer), stream.category, stream.key});
  if (rows.is_null(0, 0)) return std::nullopt;
  return rows.count(0, 0);
}

std::vector<PassedMessage> PostgresPendingMessages::passed_items(std::string_view consumer, const StreamName& stream) {
  const auto rows = session_.run(find_passed, {std::string(consumer), stream.category, stream.key});
  std::vector<PassedMessage> items;
  for (std::size_t i = 0; i < rows.size(); ++i)
    items.push_back({to_kind(rows.view(i, 0)),
                     rows.text(i, 1),
                     rows.text(i, 2),
                     {rows.text(i, 3), static_cast<std::uint32_t>(rows.count(i, 4))}});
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
