#include "postgres/housekeeping.hpp"

#include "postgres/session.hpp"
#include "postgres/stored_states.hpp"

#include <list>

namespace quadrille::postgres {
namespace {

// Rows are locked with SKIP LOCKED. This covers a table that a migration or an administrator has locked.
constexpr Statement give_up_locks{"limit the wait for locks", "SELECT set_config('lock_timeout', '50ms', true)"};

// Each of these statements handles one piece, and answers whether there may be more.
#define IN_PIECES(change, table, condition)                                                                 \
  "WITH piece AS (" change " WHERE ctid = ANY (ARRAY(SELECT ctid FROM quadrille." table " WHERE " condition \
  " LIMIT 2000 FOR UPDATE SKIP LOCKED)) RETURNING 1) SELECT count(*) = 2000 FROM piece"
#define DELETE_IN_PIECES(table, condition) IN_PIECES("DELETE FROM quadrille." table, table, condition)

constexpr Statement maintain_inbox{"maintain the inbox", "SELECT false FROM quadrille.maintain_inbox($1::integer)"};
constexpr Statement forget_keys{"delete expired idempotency keys",
                                DELETE_IN_PIECES("idempotency_keys", "expires_at <= now()")};
constexpr Statement forget_instances{
    "delete stopped instances",
    DELETE_IN_PIECES("leases", "starts_with(name, 'instance/') AND expires_at < now() - interval '1 hour'")};
constexpr Statement forget_attempts{"delete attempts that were never resumed",
                                    DELETE_IN_PIECES("attempts", "expires_at < now() - interval '8 days'")};
// An operator needs the request of an unknown or abandoned call.
constexpr Statement erase_expired_calls{
    "erase expired calls",
    IN_PIECES(
        "UPDATE quadrille.calls SET request = '', answer = NULL, command = '', ended_command = '', expires_at = NULL",
        "calls",
        "expires_at < now() AND (handed_over OR (stage <> " STAGE_ABANDONED " AND status NOT IN (" STATUS_IN_FLIGHT
        ", " STATUS_UNANSWERED ")))")};
// Locking rows needs the right to update them. Instead, one instance at a time deletes these.
constexpr Statement delete_step_records{
    "delete expired step records",
    "WITH piece AS (DELETE FROM quadrille.step_records WHERE ctid = ANY (ARRAY(SELECT ctid FROM quadrille.step_records "
    "WHERE recorded_at < now() - $1::bigint * interval '1 millisecond' AND "
    "(SELECT pg_try_advisory_xact_lock(hashtext('quadrille.step_records'))) ORDER BY recorded_at LIMIT 2000)) "
    "RETURNING 1) SELECT count(*) = 2000 FROM piece"};

#undef DELETE_IN_PIECES
#undef IN_PIECES

constexpr Statement rest_blocked{
    "defer blocked messages",
    "UPDATE quadrille.waiting w SET due_at = clock_timestamp() + interval '5 minutes' * (1 + random()) FROM "
    "(SELECT b.consumer, b.message_id FROM quadrille.waiting b WHERE b.state IN (" STATE_GAP ", " STATE_BEHIND
    ") AND b.due_at <= now() AND "
    "EXISTS (SELECT FROM quadrille.waiting o WHERE o.consumer || '' = b.consumer AND o.category = b.category "
    "AND "
    "o.key = b.key AND o.version < b.version OFFSET 0) LIMIT 20000 FOR UPDATE SKIP LOCKED) AS behind "
    "WHERE w.consumer = behind.consumer AND w.message_id = behind.message_id"};

Rows run_chore(Pool& pool, const Command& chore) {
  Session session(pool);
  session.later(give_up_locks, {});
  return session.run_and_commit(chore);
}

}  // namespace

void prune(Pool& pool, int inbox_days, std::chrono::milliseconds record_retention) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  std::list<Command> chores{
      {.statement = &maintain_inbox, .parameters = {std::to_string(inbox_days)}},
      {.statement = &forget_keys},
      {.statement = &forget_instances},
      {.statement = &forget_attempts},
      {.statement = &delete_step_records, .parameters = {std::to_string(record_retention.count())}},
      {.statement = &erase_expired_calls}};
  std::exception_ptr failure;
  const auto finishes = [&](const Command& chore) {
    try {
      return !run_chore(pool, chore).truth(0, 0);
    } catch (const Error& error) {
      // The server is away or overloaded if not even this works, and the other chores would each wait for it.
      static_cast<void>(Session(pool).run(give_up_locks));
      if (!failure || error.disposition() == Disposition::stop) failure = std::current_exception();
      return true;
    }
  };
  for (bool in_time = true; in_time && !chores.empty(); in_time = std::chrono::steady_clock::now() < end)
    chores.remove_if(finishes);
  if (failure) std::rethrow_exception(failure);
}

void defer_blocked_messages(Pool& pool) { run_chore(pool, {.statement = &rest_blocked}); }

}  // namespace quadrille::postgres
