#include "postgres/calls.hpp"

#include "postgres/batch_start.hpp"
#include "postgres/coordination.hpp"
#include "postgres/pending_messages.hpp"
#include "postgres/stored_states.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace quadrille::postgres {
namespace {

#define CALL_FIELDS                                                                                    \
  "saga_id, name, identity, step, aggregate, job, cause_id, item, position, shared, request, answer, " \
  "status, stage, handed_over, command_hash, command, answer_type, thrown"
#define CALL_COLUMNS                                                              \
  CALL_FIELDS                                                                     \
  ", (extract(epoch FROM started_at) * 1000000)::bigint, "                        \
  "(extract(epoch FROM coalesce(first_sent_at, started_at)) * 1000000)::bigint, " \
  "(extract(epoch FROM coalesce(step_time, started_at)) * 1000000)::bigint"
// Sorted, so that transactions lock their rows in one order. In FROM, each unnest() would fill a tuple store.
#define UPSERT_CALLS                                                                                               \
  "INSERT INTO quadrille.calls AS c (" CALL_FIELDS                                                                 \
  ", started_at, expires_at, first_sent_at, step_time) SELECT " CALL_FIELDS                                        \
  ", to_timestamp(started / 1000000.0), to_timestamp(expires / 1000000.0), to_timestamp(sent / 1000000.0), "       \
  "to_timestamp(decided / 1000000.0) FROM (SELECT "                                                                \
  "unnest($1::text[]), unnest($2::text[]), unnest($3::text[]), unnest($4::text[]), "                               \
  "unnest($5::text[]), unnest($6::text[]), unnest($7::text[]), unnest($8::text[]), "                               \
  "unnest($9::bigint[]), unnest($10::bigint[]), unnest($11::bytea[]), unnest($12::bytea[]), "                      \
  "unnest($13::bigint[]), unnest($14::bigint[]), unnest($15::text[]::boolean[]), unnest($16::text[]), "            \
  "unnest($17::bytea[]), unnest($18::text[]), unnest($19::bigint[]), unnest($20::bigint[]), "                      \
  "unnest($21::bigint[]), unnest($22::bigint[]), unnest($23::bigint[])) AS g (" CALL_FIELDS                        \
  ", started, expires, sent, decided) ORDER BY saga_id, position, name ON CONFLICT (saga_id, name) DO UPDATE SET " \
  "job = excluded.job, cause_id = excluded.cause_id, position = excluded.position, "                               \
  "request = excluded.request, answer = excluded.answer, status = excluded.status, "                               \
  "stage = excluded.stage, handed_over = excluded.handed_over, "                                                   \
  "command_hash = excluded.command_hash, command = excluded.command, started_at = excluded.started_at, "           \
  "first_sent_at = excluded.first_sent_at, step_time = excluded.step_time, answer_type = excluded.answer_type, "   \
  "step = excluded.step, "                                                                                         \
  "thrown = excluded.thrown, expires_at = excluded.expires_at WHERE c.identity = excluded.identity AND "

constexpr Statement start_calls{"start calls", UPSERT_CALLS
                                "((c.stage = " STAGE_PENDING " AND (c." CALL_IS_VOID
                                " OR c.handed_over OR "
                                "coalesce(c.first_sent_at, 'epoch') IN ('epoch', excluded.first_sent_at))) OR "
                                "c.saga_id || ':' || c.name = ANY ($24::text[]))"};
constexpr Statement put_calls{"store calls",
                              UPSERT_CALLS "(c.stage = " STAGE_PENDING " OR excluded.stage <> " STAGE_PENDING ")",
                              Statement::Effect::joins};
constexpr Statement read_named_calls{
    "read calls",
    "SELECT c.* FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS g (saga, call, place) CROSS JOIN LATERAL "
    "(SELECT " CALL_COLUMNS
    " FROM quadrille.calls WHERE saga_id = g.saga AND name = g.call OFFSET 0) AS c ORDER BY g.place",
    Statement::Effect::reads};
// OFFSET 0: one index lookup each, although the plan is made while the table may be small.
#define PENDING_CALLS                                                                      \
  "SELECT c.* FROM unnest($1::text[]) AS g (key) CROSS JOIN LATERAL (SELECT " CALL_COLUMNS \
  ", sequence FROM quadrille.calls WHERE stage = " STAGE_PENDING " AND aggregate = g.key OFFSET 0) AS c "
constexpr Statement read_calls_of_keys{"read pending calls", PENDING_CALLS "ORDER BY sequence",
                                       Statement::Effect::reads};
constexpr Statement read_calls_of_jobs{
    "read the calls of commands",
    PENDING_CALLS
    "UNION "
    "SELECT " CALL_COLUMNS
    ", sequence FROM unnest($2::text[]) AS g (id) CROSS JOIN LATERAL (SELECT *, "
    "bool_or(stage = " STAGE_PENDING " OR (stage = " STAGE_ABANDONED
    " AND NOT handed_over) OR started_at > now() - make_interval(hours => $3::integer)) "
    "OVER (PARTITION BY command_hash, saga_id) AS live FROM quadrille.calls WHERE command_hash <> '' AND job = g.id "
    "OFFSET 0) AS c WHERE live ORDER BY sequence",
    Statement::Effect::reads};
constexpr Statement read_calls_of_saga{"read the calls of a saga",
                                       "SELECT " CALL_COLUMNS
                                       " FROM quadrille.calls WHERE saga_id = $1 AND $2::text IN ('', step) AND "
                                       "$3::text IN ('', aggregate) ORDER BY sequence",
                                       Statement::Effect::reads};
constexpr Statement read_unknown_calls{
    "read unknown calls",
    "SELECT " CALL_COLUMNS " FROM quadrille.calls WHERE " CALL_IS_UNSETTLED
    " AND NOT handed_over "
    "AND (stage = " STAGE_ABANDONED " OR status = " STATUS_UNANSWERED
    " OR "
    "(started_at < to_timestamp($1::bigint / 1000000.0) AND (status = " STATUS_IN_FLIGHT " OR (" CALL_IS_VOID
    " AND thrown > 0) OR (" CALL_HAS_ANSWER
    " AND NOT EXISTS (SELECT FROM "
    "quadrille.waiting WHERE consumer = (SELECT participant FROM quadrille.identity) AND message_id = job OFFSET 0) "
    "AND NOT EXISTS (SELECT FROM quadrille.waiting WHERE consumer = '/timers' AND message_id = job OFFSET 0) "
    "AND NOT EXISTS (SELECT FROM quadrille.deadlines AS d WHERE d.id = CASE WHEN job ~ "
    "'^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN job::uuid END OFFSET 0))))) ORDER BY sequence LIMIT $2::bigint",
    Statement::Effect::reads};
constexpr Statement find_saga_of_call{"find the saga of a call",
                                      "SELECT saga_id FROM quadrille.calls WHERE name = $1 AND " CALL_IS_UNSETTLED,
                                      Statement::Effect::reads};
// No index serves this one, which runs only when an operator settles a call that is not listed.
constexpr Statement find_saga_of_settled_call{
    "find the saga of a settled call",
    "SELECT saga_id FROM quadrille.calls WHERE name = $1 AND " CALL_HAS_ANSWER " LIMIT 1", Statement::Effect::reads};
constexpr Statement shorten_calls{
    "set when calls expire",
    "UPDATE quadrille.calls SET expires_at = to_timestamp($2::bigint / 1000000.0) WHERE ctid = ANY (ARRAY(SELECT "
    "c.ctid "
    "FROM unnest($1::text[]) AS g (id) CROSS JOIN LATERAL (SELECT ctid FROM quadrille.calls WHERE saga_id = g.id AND "
    "stage <> " STAGE_PENDING
    " AND (expires_at > to_timestamp($2::bigint / 1000000.0)) IS TRUE FOR UPDATE SKIP LOCKED) AS c))"};

/// In the order of the STATUS values.
constexpr std::array<CallStatus, 6> stored_statuses{{{CallStatus::State::unknown, CallStatus::Source::no_one},
                                                     {CallStatus::State::answered, CallStatus::Source::function},
                                                     {CallStatus::State::unknown, CallStatus::Source::function},
                                                     {CallStatus::State::voided, CallStatus::Source::function},
                                                     {CallStatus::State::voided, CallStatus::Source::operator_},
                                                     {CallStatus::State::answered, CallStatus::Source::operator_}}};

ParameterList columns_of_calls(std::span<const CallRecord> records) {
  std::array<BinaryArray, 23> columns;
  for (const auto& call : records) {
    auto* column = columns.data();
    for (const auto* text : {&call.saga_id, &call.name, &call.identity, &call.step, &call.aggregate, &call.job,
                             &call.cause_id, &call.item})
      column++->add(*text);
    column++->add(call.position);
    column++->add(call.shared);
    column++->add_bytes(call.request);
    if (const auto& answer = call.answer)
      column++->add_bytes(*answer);
    else
      column++->add_null_bytes();
    column++->add(
        static_cast<std::int64_t>(std::ranges::find(stored_statuses, call.status) - stored_statuses.begin() + 1));
    column++->add(static_cast<std::int64_t>(call.stage));
    column++->add(call.handed_over ? "true" : "false");
    column++->add(call.command_hash);
    column++->add_bytes(call.command);
    column++->add(call.answer_type);
    column++->add(static_cast<std::int64_t>(call.thrown));
    for (const auto time : {call.started_at, call.expires_at, call.first_sent_at, call.step_time})
      column++->add(time.time_since_epoch().count());
  }
  return {columns.begin(), columns.end()};
}

std::string full_name(const CallRecord& call) { return call.saga_id + ":" + call.name; }

/// Queues the starts, and returns the command that reads what they have led to.
Command queue_starts(Session& session, std::span<const CallRecord> records, std::span<const std::string> reopened) {
  auto parameters = columns_of_calls(records);
  Command read{.statement = &read_named_calls, .parameters = {parameters[0], parameters[1]}};
  parameters.emplace_back(BinaryArray(reopened));
  session.later(start_calls, std::move(parameters));
  return read;
}

}  // namespace

Command ask_calls(std::span<const std::string> aggregates, std::span<const std::string> commands) {
  if (commands.empty()) {
    const std::set distinct(aggregates.begin(), aggregates.end());
    return {.statement = &read_calls_of_keys,
            .parameters = {BinaryArray(std::vector(distinct.begin(), distinct.end()))}};
  }
  return {
      .statement = &read_calls_of_jobs,
      .parameters = {BinaryArray(aggregates), BinaryArray(commands), std::to_string(Calls::command_retention.count())}};
}

std::vector<CallRecord> read_calls(const Rows& rows) {
  std::vector<CallRecord> calls;
  calls.reserve(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i)
    calls.push_back({.saga_id = rows.text(i, 0),
                     .name = rows.text(i, 1),
                     .identity = rows.text(i, 2),
                     .step = rows.text(i, 3),
                     .aggregate = rows.text(i, 4),
                     .job = rows.text(i, 5),
                     .cause_id = rows.text(i, 6),
                     .item = rows.text(i, 7),
                     .position = static_cast<std::uint32_t>(rows.count(i, 8)),
                     .shared = static_cast<std::uint32_t>(rows.count(i, 9)),
                     .request = from_bytea(rows.view(i, 10)),
                     .answer = rows.is_null(i, 11) ? std::nullopt : std::optional(from_bytea(rows.view(i, 11))),
                     .status = stored_statuses.at(rows.count(i, 12) - 1),
                     .stage = static_cast<CallRecord::Stage>(rows.number(i, 13)),
                     .handed_over = rows.truth(i, 14),
                     .command_hash = rows.text(i, 15),
                     .command = from_bytea(rows.view(i, 16)),
                     .started_at = rows.time(i, 19),
                     .first_sent_at = rows.time(i, 20),
                     .step_time = rows.time(i, 21),
                     .answer_type = rows.text(i, 17),
                     .thrown = static_cast<CallRecord::Thrown>(rows.number(i, 18))});
  return calls;
}

CallRecord PostgresCalls::start(const CallRecord& record, bool reopens) {
  const auto name = full_name(record);
  return read_calls(session_.run(queue_starts(session_, {&record, 1}, {&name, reopens ? 1U : 0U}))).at(0);
}

void PostgresCalls::put(std::span<const CallRecord> records) {
  if (records.empty()) return;
  if (session_.has_old_snapshot()) return session_.after_commit(put_calls, columns_of_calls(records));
  session_.later(put_calls, columns_of_calls(records));
}

std::vector<CallRecord> PostgresCalls::of_jobs(std::span<const std::string> aggregates,
                                               std::span<const std::string> commands) {
  return read_calls(session_.run(ask_calls(aggregates, commands)));
}

std::vector<CallRecord> PostgresCalls::of_saga(const std::string& saga_id, const std::string& step,
                                               const std::string& aggregate) {
  return read_calls(session_.run(read_calls_of_saga, {saga_id, step, aggregate}));
}

std::vector<CallRecord> PostgresCalls::unknown(TimePoint overdue, std::size_t limit) {
  return read_calls(session_.run(read_unknown_calls, {micros(overdue), std::to_string(limit)}));
}

std::string PostgresCalls::saga_of(const std::string& key) {
  for (const auto* statement : {&find_saga_of_call, &find_saga_of_settled_call})
    if (const auto rows = session_.run(*statement, {key}); rows.size() == 1) return rows.text(0, 0);
  return {};
}

void PostgresCalls::shorten(std::span<const std::string> saga_ids, TimePoint expires_at) {
  ParameterList parameters{BinaryArray(saga_ids), micros(expires_at)};
  if (session_.is_serializable()) return session_.after_commit(shorten_calls, std::move(parameters));
  session_.later(shorten_calls, std::move(parameters));
}

CallRecord CallStarter::start(const CallStart& start) {
  Request request{start};
  std::unique_lock lock(mutex_);
  queue_.push_back(&request);
  while (!request.done) {
    if (committing_) {
      request.wake.wait(lock);
      continue;
    }
    committing_ = true;
    const auto group = take_group();
    lock.unlock();
    std::exception_ptr error;
    try {
      commit(group);
    } catch (const std::exception&) {
      error = std::current_exception();
    }
    lock.lock();
    committing_ = false;
    for (auto* member : group) {
      member->error = error;
      member->done = true;
      member->wake.notify_one();
    }
    if (!queue_.empty()) queue_.front()->wake.notify_one();
  }
  if (request.error) std::rethrow_exception(request.error);
  return std::move(request.stored);
}

std::shared_ptr<void> CallStarter::keep_connection() {
  const std::scoped_lock lock(connection_mutex_);
  auto kept = kept_.lock();
  if (!kept) kept_ = kept = std::make_shared<std::unique_ptr<Session>>();
  auto session = *kept ? std::move(*kept) : std::make_unique<Session>(pool_);
  session->run(Command{.text = "SELECT"});  // also keeps it from being idle for too long
  *kept = std::move(session);
  return kept;
}

std::vector<CallStarter::Request*> CallStarter::take_group() {
  // One statement cannot write a row twice, and the starts of one saga may compete for a name.
  std::set<std::pair<std::string_view, std::string_view>> names;
  std::vector<Request*> group;
  queue_.remove_if([&](Request* request) {
    const auto& start = request->start;
    bool joins = names.emplace(start.record.saga_id, start.record.name).second;
    for (const auto& earlier : start.earlier) joins &= names.emplace(earlier.saga_id, earlier.name).second;
    if (joins) group.push_back(request);
    return joins;
  });
  return group;
}

void CallStarter::commit(std::span<Request* const> group) {
  std::vector<CallRecord> records;
  std::vector<CallRecord> earlier;
  std::vector<std::string> reopened;
  std::vector<WaitingMessage> retries;
  for (const auto* request : group) {
    const auto& start = request->start;
    records.push_back(start.record);
    earlier.insert(earlier.end(), start.earlier.begin(), start.earlier.end());
    if (start.reopens) reopened.push_back(full_name(start.record));
    if (start.retry) retries.push_back(*start.retry);
  }
  const std::scoped_lock lock(connection_mutex_);
  const auto kept = kept_.lock();
  auto session = kept && *kept ? std::move(*kept) : std::make_unique<Session>(pool_);
  PostgresCalls(*session).put(earlier);
  if (!retries.empty()) PostgresPendingMessages(*session).add_waiting(timer_queue, retries);
  const auto starts = [&] { return queue_starts(*session, records, reopened); };
  auto stored = read_calls(kept ? session->run_and_chain(starts()) : session->run_and_commit(starts()));
  if (kept) *kept = std::move(session);
  for (std::size_t i = 0; i < group.size(); ++i) group[i]->stored = std::move(stored.at(i));
}

}  // namespace quadrille::postgres
