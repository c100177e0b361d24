#include "postgres/row_locks.hpp"

#include "postgres/array_text.hpp"
#include "postgres/deferred_sql.hpp"
#include "postgres/write_targets.hpp"

namespace quadrille::postgres {
namespace {

// A snapshot omits subtransactions, so each id counts as newer from the first transaction on that has ended since.
// A row's xmin has 32 bits, and stands for the latest full id that ends in them.
constexpr const char* find_newer_version = R"(
SELECT FROM txid_current_snapshot() AS present, unnest($1::bigint[]) AS version,
  LATERAL (SELECT txid_snapshot_xmax(present) - 1) AS l (last),
  LATERAL (SELECT last - ((last - version) & 4294967295)) AS i (id),
  LATERAL (SELECT least(txid_snapshot_xmax($2), min(running)) FROM txid_snapshot_xip($2) AS running
           WHERE txid_visible_in_snapshot(running, present)) AS f (first)
WHERE CASE WHEN id >= first THEN txid_status(id) = 'committed' END LIMIT 1)";

constexpr const char* find_later_commit = R"(
SELECT FROM (SELECT txid_snapshot_xip($1) UNION ALL
             SELECT generate_series(txid_snapshot_xmax($1), txid_snapshot_xmax(txid_current_snapshot()) - 1)) AS t (id)
WHERE txid_status(id) = 'committed' LIMIT 1)";

constexpr const char* find_outside_writer = R"(
SELECT FROM pg_catalog.pg_locks JOIN pg_catalog.pg_class ON oid = relation JOIN pg_catalog.pg_stat_activity USING (pid)
WHERE relname = $1 AND mode IN ('RowExclusiveLock', 'RowShareLock') AND datname = current_database()
  AND application_name <> current_setting('application_name') LIMIT 1)";

// The counters include what functions and triggers do, and may start above zero.
constexpr const char* count_row_changes = R"(
WITH RECURSIVE parts (root, part) AS (
  SELECT oid, oid FROM pg_catalog.pg_class WHERE relname = ANY($1::name[]) AND relkind IN ('r', 'p')
    AND (has_any_column_privilege(oid, 'UPDATE') OR has_table_privilege(oid, 'DELETE'))
  UNION SELECT root, inhrelid FROM parts JOIN pg_catalog.pg_inherits ON inhparent = part
)
SELECT root, sum(pg_stat_get_xact_tuples_updated(part) + pg_stat_get_xact_tuples_deleted(part)),
  sum(pg_stat_get_xact_tuples_inserted(part)), current_setting('track_counts')::boolean FROM parts GROUP BY root)";

struct RowChanges {
  std::int64_t replaced = 0;  ///< updated or deleted
  std::int64_t inserted = 0;
  bool is_counted = true;  ///< otherwise, one replaced row is assumed

  bool operator==(const RowChanges&) const = default;
};

/// Begins a trial and sends the write. Returns the tables that need an approval, by their oids.
std::map<std::string, RowChanges> changes_of(Session& session, const GuardedWrite& write) {
  const auto count = within_step(count_row_changes, {postgres::array_of(write.tables)});
  const auto before = std::move(session.run_all({within_step(begin_trial), count}).back());
  try {
    write.send();
  } catch (const SqlError&) {
    session.run(within_step(end_trial));
    throw;
  }
  const auto after = session.run(count);
  std::map<std::string, RowChanges> changes;
  for (std::size_t i = 0; i < after.size(); ++i)
    changes[after.text(i, 0)] = {after.truth(i, 3) ? after.number(i, 1) : 1, after.number(i, 2), after.truth(i, 3)};
  for (std::size_t i = 0; i < before.size(); ++i) {
    changes[before.text(i, 0)].replaced -= before.number(i, 1);
    changes[before.text(i, 0)].inserted -= before.number(i, 2);
  }
  std::erase_if(changes, [&](const auto& table) {
    return table.second.replaced <= 0 && !(write.doubts_inserts && table.second.inserted > 0);
  });
  return changes;
}

}  // namespace

void PostgresRowLocks::take_turn(const std::string& name) {
  transaction_.step_sql(postgres::take_turn.text, std::span(&name, 1));
}

bool PostgresRowLocks::try_turn(const std::string& name) {
  const auto* statement = "SELECT pg_catalog.pg_try_advisory_xact_lock(pg_catalog.hashtextextended($1, 2))";
  return transaction_.step_sql(statement, std::span(&name, 1)).at(0).at(0) == "t";
}

std::string PostgresRowLocks::snapshot() {
  return session_.run(within_step("SELECT txid_current_snapshot()")).text(0, 0);
}

bool PostgresRowLocks::is_any_newer(std::span<const std::string> versions, const std::string& snapshot) {
  return !versions.empty() &&
         !session_.run(within_step(find_newer_version, {postgres::array_of(versions), snapshot})).empty();
}

bool PostgresRowLocks::has_commits_since(const std::string& snapshot) {
  return !session_.run(within_step(find_later_commit, {snapshot})).empty();
}

bool PostgresRowLocks::has_outside_writer(const std::string& table) {
  const auto writers = transaction_.try_step_sql(find_outside_writer, std::span(&table, 1));
  return writers && !writers->empty();
}

void PostgresRowLocks::await_locks(const SqlCommand& statement) {
  rehearse(session_, [&] { session_.run(within_step(statement)); });
}

bool PostgresRowLocks::write_locked_rows(const GuardedWrite& write) {
  constexpr int max_trials = 5;
  std::map<std::string, WriteTargets> targets;
  std::map<std::string, RowChanges> previous;
  for (int trial = 0; trial < max_trials; ++trial) {
    const auto changes = changes_of(session_, write);
    const auto were_locked = [&](const auto& table) {
      const auto found = targets.find(table.first);
      return found != targets.end() && table.second.is_counted &&
             found->second.count_replaced() >= table.second.replaced;
    };
    const auto confirmed = std::ranges::all_of(changes, were_locked) ? true : write.confirm(trial > 0);
    // If the query cannot be repeated elsewhere, a search of the whole table has the last word.
    const bool needs_scan = std::exchange(previous, changes) == changes && !confirmed.has_value();
    const auto is_searched = [&](const auto& table) {
      return were_locked(table) || !table.second.is_counted || targets.at(table.first).is_exhausted();
    };
    if (confirmed.value_or(needs_scan && std::ranges::all_of(changes, is_searched))) {
      session_.run(within_step(end_trial));
      return true;
    }
    undo_trial(session_);
    for (const auto& [oid, change] : changes) {
      auto& found = targets.try_emplace(oid, transaction_, session_, write.statement, oid).first->second;
      if (!write.approve(found.table(), found.lock(static_cast<std::size_t>(change.replaced), needs_scan)))
        return false;
    }
  }
  return false;
}

}  // namespace quadrille::postgres
