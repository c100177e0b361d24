#include "core/key.hpp"
#include "postgres/array_text.hpp"
#include "postgres/coordination.hpp"
#include "postgres/stored_states.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace quadrille::postgres {
namespace {

constexpr Statement arm_deadlines{
    "arm deadlines",
    "INSERT INTO quadrille.deadlines (id, step, key, saga_id, causation_id, hops, traceparent, due_at) "
    "SELECT g.id, g.step, g.key, g.saga_id, g.causation_id, g.hops, g.traceparent, to_timestamp(g.due / 1000000.0) "
    "FROM unnest($1::text[]::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::bigint[], $7::text[], "
    "$8::bigint[]) "
    "AS g (id, step, key, saga_id, causation_id, hops, traceparent, due) ON CONFLICT DO NOTHING"};

#define DEADLINE_COLUMNS \
  "id, step, key, saga_id, causation_id, hops, traceparent, (extract(epoch FROM due_at) * 1000000)::bigint "

constexpr Statement take_deadlines{"take due deadlines",
                                   "SELECT " DEADLINE_COLUMNS
                                   "FROM quadrille.deadlines WHERE due_at <= to_timestamp($1::bigint / 1000000.0) "
                                   "ORDER BY due_at LIMIT $2::bigint FOR UPDATE SKIP LOCKED"};

/// Each step by itself: however many are due of steps that nobody here has, none of them is read.
constexpr Statement take_deadlines_of{
    "take due deadlines of some steps",
    "SELECT d.* FROM unnest($3::text[]) AS s (name) CROSS JOIN LATERAL (SELECT " DEADLINE_COLUMNS
    "FROM quadrille.deadlines WHERE step = s.name AND due_at <= to_timestamp($1::bigint / 1000000.0) "
    "AND due_at >= CASE WHEN $4::bigint > 0 THEN to_timestamp($4::bigint / 1000000.0) ELSE '-infinity' END "
    "ORDER BY quadrille.deadlines.due_at LIMIT $2::bigint FOR UPDATE SKIP LOCKED) AS d (id, step, key, saga_id, "
    "causation_id, hops, traceparent, due) ORDER BY d.due LIMIT $2::bigint"};

constexpr Statement remove_deadline{"remove a deadline", "DELETE FROM quadrille.deadlines WHERE id = $1::uuid"};

// OFFSET 0 makes the planner use the index on the key; the one on the step matches nearly all rows.
#define MATCHING_TIMERS                                                                                             \
  "id = ANY (ARRAY(SELECT d.id FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) AS g (step, key, saga, " \
  "item) "                                                                                                          \
  "CROSS JOIN LATERAL (SELECT * FROM quadrille.deadlines d WHERE d.key = g.key OFFSET 0) AS d "                     \
  "WHERE d.step = g.step AND g.saga IN ('', d.saga_id) AND strpos(d.traceparent, g.item) > 0))"
constexpr Statement cancel_timers{"cancel timers", "DELETE FROM quadrille.deadlines WHERE " MATCHING_TIMERS};
constexpr Statement move_timers{
    "move timers",
    "UPDATE quadrille.deadlines SET due_at = to_timestamp($5::bigint / 1000000.0) WHERE " MATCHING_TIMERS};
// This follows one of those two, with a snapshot of its own, and so finds a timer that has become pending meanwhile.
constexpr Statement end_pending_timers{"cancel or move timers that are due", R"(
  UPDATE quadrille.waiting w SET waits_for = 'removal', state = )" STATE_RETRY R"(, due_at = 'epoch',
    moved_to = to_timestamp(nullif($5::text, '')::bigint / 1000000.0)
  WHERE (kind = 'timer') IS TRUE AND aggregate COLLATE "C" = ANY ($2::text[]) AND (waits_for <> 'removal' OR moved_to IS NOT NULL)
    AND EXISTS (SELECT FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) AS g (step, aggregate, saga, item)
      WHERE g.step = w.step AND g.aggregate = w.aggregate AND g.saga IN ('', w.saga_id)
        AND position(convert_to(g.item, 'UTF8') IN w.headers) > 0 OFFSET 0))"};
// An order or a condition that another index serves would let the planner read all of that index.
constexpr Statement find_armed{"find deadlines of a saga", "SELECT " DEADLINE_COLUMNS
                                                           "FROM quadrille.deadlines WHERE saga_id = $1 "
                                                           "ORDER BY extract(epoch FROM due_at), id LIMIT $2::bigint"};

constexpr Statement hurry_deadlines{
    "bring deadlines forward",
    "UPDATE quadrille.deadlines SET due_at = least(due_at, to_timestamp($3::bigint / 1000000.0)) "
    "WHERE saga_id = $1 AND (step = $2) IS TRUE RETURNING " DEADLINE_COLUMNS};

constexpr Statement measure_due{"read the deadline statistics", R"(
  WITH timers AS NOT MATERIALIZED (
    SELECT due_at FROM quadrille.deadlines
    UNION ALL SELECT due_at FROM quadrille.waiting WHERE consumer = '/timers' AND state <> )" STATE_PARKED R"()
  SELECT (SELECT count(*) FROM (SELECT FROM timers LIMIT $1::bigint) AS t),
    (extract(epoch FROM least((SELECT min(due_at) FROM quadrille.deadlines),
      (SELECT min(due_at) FROM quadrille.waiting WHERE consumer = '/timers' AND state <> )" STATE_PARKED R"())) * 1000000)::bigint)"};

std::vector<Deadline> to_deadlines(const Rows& rows) {
  std::vector<Deadline> deadlines;
  for (std::size_t i = 0; i < rows.size(); ++i)
    deadlines.push_back({rows.text(i, 0), rows.text(i, 1), rows.text(i, 2), rows.text(i, 3), rows.text(i, 4),
                         static_cast<std::uint32_t>(rows.count(i, 5)), rows.text(i, 6), rows.time(i, 7)});
  return deadlines;
}

}  // namespace

void PostgresDeadlines::arm(std::span<const Deadline> deadlines) {
  std::array<BinaryArray, 8> columns;
  for (const auto& deadline : deadlines) {
    earliest_written_ = std::min(earliest_written_, deadline.due_at);
    columns[0].add(deadline.id);
    columns[1].add(deadline.step);
    columns[2].add(deadline.key);
    columns[3].add(deadline.saga_id);
    columns[4].add(deadline.causation_id);
    columns[5].add(static_cast<std::int64_t>(deadline.hops));
    columns[6].add(deadline.traceparent);
    columns[7].add(deadline.due_at.time_since_epoch().count());
  }
  session_.later(arm_deadlines, {columns.begin(), columns.end()});
}

std::vector<Deadline> PostgresDeadlines::take_due(TimePoint now, std::size_t limit,
                                                  std::span<const std::string> steps) {
  if (steps.empty()) return to_deadlines(session_.run(take_deadlines, {micros(now), std::to_string(limit)}));
  constexpr std::chrono::milliseconds rounding{1};
  const auto first = std::max(TimePoint{} + rounding, std::min({now, next_due_, earliest_written_})) - rounding;
  return to_deadlines(
      session_.run(take_deadlines_of, {micros(now), std::to_string(limit), array_of(steps), micros(first)}));
}

void PostgresDeadlines::remove(std::string_view id) { session_.later(remove_deadline, {std::string(id)}); }

void PostgresDeadlines::change(std::span<const TimerChange> changes) {
  for (auto next = changes.begin(); next != changes.end();) {
    const auto due_at = next->due_at;
    if (due_at) earliest_written_ = std::min(earliest_written_, *due_at);
    std::array<BinaryArray, 4> columns;
    BinaryArray aggregates;
    for (; next != changes.end() && next->due_at == due_at; ++next) {
      columns[0].add(next->step);
      columns[1].add(next->key);
      aggregates.add(index_key(next->key));
      columns[2].add(next->saga_id);
      columns[3].add(next->item);
    }
    ParameterList parameters(columns.begin(), columns.end());
    if (due_at) parameters.emplace_back(micros(*due_at));
    session_.later(due_at ? move_timers : cancel_timers, std::move(parameters));
    session_.later(end_pending_timers, {columns[0], aggregates, columns[2], columns[3], due_at ? micros(*due_at) : ""});
  }
}

std::vector<Deadline> PostgresDeadlines::armed(std::string_view saga_id, std::size_t limit) {
  return to_deadlines(session_.run(find_armed, {std::string(saga_id), std::to_string(limit)}));
}

std::vector<Deadline> PostgresDeadlines::hurry(std::string_view saga_id, std::string_view step, TimePoint now) {
  earliest_written_ = std::min(earliest_written_, now);
  return to_deadlines(
      session_.run(hurry_deadlines, {std::string(saga_id), std::string(step), micros(now)}));
}

Deadlines::Backlog PostgresDeadlines::backlog(std::uint64_t most) {
  const auto rows = session_.run(measure_due, {std::to_string(most)});
  Backlog backlog{rows.count(0, 0), {}};
  if (!rows.is_null(0, 1)) backlog.oldest = rows.time(0, 1);
  return backlog;
}

}  // namespace quadrille::postgres
