#include "runtime/engine/read_guard.hpp"

#include "core/sha256.hpp"
#include "core/sql_locks.hpp"
#include "quadrille/sql.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A statement such as INSERT ... SELECT count(*) reads and writes by itself.
bool reads_its_table(const SqlShape& shape, const SqlWrite& write) {
  return std::ranges::any_of(shape.sources,
                             [&](const auto& source) { return source.table == write.table && !source.is_locked; });
}

/// Sending it twice has no further effect. Dynamic SQL may write anything.
bool is_repeatable(const SqlEffects& query) { return query.writes.empty() && !query.may_see_resources; }

}  // namespace

void ReadGuard::note(const Statement& statement) {
  if (!statement.effects.shape.returns_rows || statement.effects.reads.empty()) return;
  Query query{statement};
  if (const auto early = early_.find(query.effects.shape.names); early != early_.end())
    query.checked = query.early = early->second;
  query.precedes_call = is_pinned_;
  query.follows_savepoint = has_savepoint_;
  query.follows_write =
      std::ranges::any_of(query.effects.reads, [this](const std::string& table) { return written_.contains(table); });
  queries_.push_back(std::move(query));
}

void ReadGuard::note_call(bool is_in_transaction) {
  is_pinned_ |= is_in_transaction;
  for (auto& query : queries_) {
    query.precedes_call = true;
    if (is_narrow_ && !has_called_) query.checked.clear();  // its locks have not kept other writers away
  }
  has_called_ = true;
}

void ReadGuard::note_control(SqlControl control, bool undoes_all) {
  has_savepoint_ |= control == SqlControl::begin || control == SqlControl::savepoint;
  if (control != SqlControl::rollback && control != SqlControl::rollback_to) return;
  for (auto& query : queries_) {
    query.checked = query.early;
    if (!(undoes_all || query.follows_savepoint) || !is_repeatable(query.effects) || query.effects.varies) continue;
    query.checked.clear();
    query.early.clear();
    query.precedes_write = false;
  }
}

std::vector<ReadGuard::Check> ReadGuard::checks_before(const Statement& writer) {
  std::vector<Check> checks;
  for (const auto& write : writer.effects.writes)
    for (std::size_t i = 0; i < queries_.size(); ++i) {
      auto& query = queries_[i];
      if (!query.effects.reads.contains(write.table) || query.checked.contains({write})) continue;
      if (is_pinned_) known_.before_writes.set(query.text, true);
      const auto lock = lock_for(query, write, !query.rows.empty());
      const auto need = need_of(lock, write, writer);
      // Only then does another result prove that someone else has written.
      const bool is_comparable = is_repeatable(query.effects) && !query.effects.varies && !query.precedes_write;
      if (query.checked.contains(need)) continue;
      if (query.precedes_call && (!is_comparable || write.kind < SqlWrite::Kind::overwrites)) continue;
      checks.push_back({i, need});
      query.checked.insert(need);
      // If the rows of the writes differ between runs, only the table covers them.
      needed_[query.effects.shape.names].insert(query.early.empty() || query.early.contains(need) ? need : Need{write});
      is_costly_ |= lock == Lock::table;
      if (lock == Lock::table && query.follows_write && (need.targets.empty() || !query.early.empty()))
        needed_[{}].insert({write});
    }
  for (const auto& write : writer.effects.writes) {
    written_.insert(write.table);
    for (auto& query : queries_) query.precedes_write |= query.effects.reads.contains(write.table);
  }
  return checks;
}

ReadGuard::Lock ReadGuard::lock_for(const Statement& query, const SqlWrite& write, bool has_rows) const {
  using enum SqlWrite::Kind;
  const bool is_lockable =
      query.effects.is_lockable && is_repeatable(query.effects) && !known_.unlockable.contains(query.text);
  if (write.kind != inserts && is_lockable && has_rows) return Lock::rows;
  // A write that replaces no value only has to be ordered among the steps that have read the table.
  return write.kind == upserts || (write.kind == overwrites && !is_lockable) ? Lock::table : Lock::turn;
}

Need ReadGuard::need_of(Lock lock, const SqlWrite& write, const Statement& writer) {
  const auto& direct = writer.effects.shape.writes;
  if (lock != Lock::table || direct.empty() || direct.front().name != write.name) return {write};
  auto targets = lock_targets(writer.text);
  return targets.empty() ? Need{write} : Need{write, std::move(targets), writer.parameters};
}

std::vector<DeferredStatement> ReadGuard::deferred(std::span<const Check> checks, const Statement& write) {
  std::vector<DeferredStatement> all;
  for (const auto& [index, need] : checks) {
    const auto& query = queries_[index];
    const auto lock = lock_for(query, need.write, !query.rows.empty());
    if (lock == Lock::table || query.precedes_call) return {};
    all.push_back({lock == Lock::rows ? with_row_locks(query.text, need.write.table) : query.text, query.parameters,
                   need.write, query.rows, lock == Lock::turn, true});
  }
  const auto& shape = write.effects.shape;
  const auto& target = shape.writes.front();
  all.push_back({write.text, write.parameters, target, write.rows, reads_its_table(shape, target)});
  if (std::ranges::none_of(all, &DeferredStatement::takes_turn)) return all;
  has_wide_lock_ |= !is_narrow_;
  return is_narrow_ ? std::vector<DeferredStatement>() : all;
}

std::optional<std::vector<SqlRow>> ReadGuard::lock_rows(Transaction& transaction, const Statement& query,
                                                        const SqlWrite& write) {
  if (lock_for(query, write, true) != Lock::rows) return std::nullopt;
  auto rows = transaction.try_step_sql(with_row_locks(query.text, write.table), query.parameters);
  if (!rows) known_.unlockable.set(query.text, true);
  return rows;
}

void ReadGuard::lock_table(Transaction& transaction, const Statement& query, const Need& need, bool against_writers) {
  const bool is_narrow = is_narrow_ && !has_called_;
  auto turn = need.write;
  if (is_narrow) {
    turn.table = sha256(turn.table + query.text);
    for (const auto& parameter : query.parameters) turn.table = sha256(turn.table + parameter);
  }
  has_wide_lock_ |= !is_narrow_;
  transaction.lock_table(turn, false);
  if (!against_writers || (!need.targets.empty() && transaction.try_step_sql(need.targets, need.parameters))) return;
  if (!is_narrow) transaction.lock_table(need.write, true);
}

bool ReadGuard::holds(Transaction& transaction, const Check& check, const Statement& writer) try {
  const auto& query = queries_[check.query];
  const auto& write = check.need.write;
  if (!is_repeatable(query.effects)) return false;
  if (!query.rows.empty())
    if (const auto rows = lock_rows(transaction, query, write)) return *rows == query.rows;
  const auto lock = lock_for(query, write, false);
  const auto need = need_of(lock, write, writer);
  // Two steps that have both written a table would wait for each other to lock it.
  if (lock == Lock::table && need.targets.empty() && query.follows_write && !is_narrow_ && !query.precedes_call &&
      !early_.contains({})) {
    needed_[{}].insert(need);
    return false;
  }
  lock_table(transaction, query, need, lock == Lock::table);
  return query.rows == transaction.step_sql(query.text, query.parameters);
} catch (const SqlError&) {
  return false;
}

void ReadGuard::note_decision() {
  for (const auto& text : first_queries_) known_.after_calls.set(text, true);
}

void ReadGuard::lock_tables(Transaction& transaction) {
  if (const auto whole = early_.find({}); whole != early_.end() && !is_narrow_)
    for (const auto& need : whole->second) lock_table(transaction, {}, need, true);
}

std::vector<SqlRow> ReadGuard::run(Transaction& transaction, const Statement& statement, bool with_savepoint) {
  const auto& shape = statement.effects.shape;
  const auto send = [&] {
    return with_savepoint ? transaction.step_sql(statement.text, statement.parameters)
                          : transaction.step_sql_without_savepoint(statement.text, statement.parameters);
  };
  for (const auto& write : shape.writes)
    if (reads_its_table(shape, write)) lock_table(transaction, statement, {write}, false);
  // This run must not be repeated, so a query locks its rows unless it is known to precede no write.
  if (is_pinned_ && shape.kind == SqlShape::Kind::query && statement.effects.is_lockable &&
      is_repeatable(statement.effects) && !shape.sources.empty() &&
      (known_.before_writes.contains(statement.text) || !known_.after_calls.contains(statement.text))) {
    static_cast<void>(transaction.try_step_sql(with_row_locks(statement.text, ""), statement.parameters));
    first_queries_.push_back(statement.text);
  }
  if (!locks_early(statement.effects)) return send();
  std::map<Need, std::vector<SqlRow>> locked;
  for (const auto& need : early_.at(shape.names)) {
    auto rows = lock_rows(transaction, statement, need.write);
    if (!rows || rows->empty())
      lock_table(transaction, statement, need, lock_for(statement, need.write, false) == Lock::table);
    if (rows) locked[need] = std::move(*rows);
  }
  // A locking clause can change a result, as with LIMIT or a row security policy. Then only the table's lock helps.
  auto rows = send();
  std::erase_if(locked, [&](const auto& one) { return one.second == rows; });
  for (const auto& [need, other_rows] : locked)
    lock_table(transaction, statement, need, need.write.kind != SqlWrite::Kind::adjusts);
  return locked.empty() ? rows : send();
}

}  // namespace quadrille::runtime
