#include "runtime/engine/read_guard.hpp"

#include "core/sql_locks.hpp"
#include "quadrille/sql.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A statement such as INSERT ... SELECT count(*) reads and writes by itself.
bool reads_its_table(const SqlShape& shape, const SqlWrite& write) {
  return !shape.locks_rows && std::ranges::count(shape.sources, write.table, &SqlShape::Source::table) > 0;
}

}  // namespace

void ReadGuard::note(Statement statement) {
  auto& effects = statement.effects;
  if (effects.shape.kind != SqlShape::Kind::query) return;
  for (const auto& write : effects.writes)  // of a function, which has thereby locked its rows
    if (write.kind != SqlWrite::Kind::inserts) effects.reads.erase(write.table);
  Query query{std::move(statement)};
  if (const auto early = early_.find(query.effects.shape.names); early != early_.end()) query.checked = early->second;
  query.follows_write =
      std::ranges::any_of(query.effects.reads, [this](const std::string& table) { return written_.contains(table); });
  queries_.push_back(std::move(query));
}

void ReadGuard::note_call(bool is_in_transaction) {
  for (auto& query : queries_) query.precedes_call = true;
  has_called_outside_transaction_ |= !is_in_transaction;
}

void ReadGuard::note_rollback() {
  for (auto& query : queries_)
    if (query.effects.writes.empty() && !query.follows_write && !query.effects.shape.varies) query.checked.clear();
}

std::vector<ReadGuard::Check> ReadGuard::checks_before(const SqlEffects& statement) {
  std::vector<Check> checks;
  for (const auto& write : statement.writes)
    for (std::size_t i = 0; i < queries_.size(); ++i) {
      auto& query = queries_[i];
      const auto& shape = query.effects.shape;
      if (query.precedes_call && (write.kind < SqlWrite::Kind::overwrites || shape.varies)) continue;
      if (!query.effects.reads.contains(write.table) || query.checked.contains(write)) continue;
      checks.push_back({i, write});
      needed_[shape.names].insert(write);
      const bool needs_table = lock_for(query, write, !query.rows.empty()) == Lock::table;
      if (!needs_table) query.checked.insert(write);
      if (needs_table && query.follows_write) needed_[{}].insert(write);
      is_costly_ |= needs_table || (query.precedes_call && has_called_outside_transaction_);
    }
  for (const auto& write : statement.writes) written_.insert(write.table);
  return checks;
}

ReadGuard::Lock ReadGuard::lock_for(const Statement& query, const SqlWrite& write, bool has_rows) const {
  using enum SqlWrite::Kind;
  const bool is_lockable = query.effects.is_lockable && !unlockable_.contains(query.text);
  if (write.kind != inserts && is_lockable && has_rows) return Lock::rows;
  // A write that replaces no value only has to be ordered among the steps that have read the table.
  return write.kind == upserts || (write.kind == overwrites && !is_lockable) ? Lock::table : Lock::turn;
}

std::vector<DeferredStatement> ReadGuard::deferred(std::span<const Check> checks, const Statement& write) const {
  std::vector<DeferredStatement> all;
  for (const auto& check : checks) {
    const auto& query = queries_[check.query];
    const auto kind = lock_for(query, check.write, !query.rows.empty());
    if (kind == Lock::table || query.precedes_call) return {};
    all.push_back({kind == Lock::rows ? with_row_locks(query.text, check.write.table) : query.text, query.parameters,
                   check.write, query.rows, kind == Lock::turn, true});
  }
  const auto& shape = write.effects.shape;
  const auto& target = shape.writes.front();
  all.push_back({write.text, write.parameters, target, write.rows, reads_its_table(shape, target)});
  return all;
}

std::optional<std::vector<SqlRow>> ReadGuard::lock_rows(Transaction& transaction, const Statement& query,
                                                        const SqlWrite& write) {
  if (lock_for(query, write, true) != Lock::rows) return std::nullopt;
  auto rows = transaction.try_step_sql(with_row_locks(query.text, write.table), query.parameters);
  if (!rows) unlockable_.set(query.text, true);
  return rows;
}

bool ReadGuard::holds(Transaction& transaction, const Check& check, const Statement& writer) try {
  auto& query = queries_[check.query];
  const auto& write = check.write;
  if (!query.effects.writes.empty()) return false;  // it cannot be repeated
  if (!query.rows.empty())
    if (const auto rows = lock_rows(transaction, query, write)) return *rows == query.rows;
  const bool needs_table = lock_for(query, write, false) == Lock::table;
  const auto& direct = writer.effects.shape.writes;
  const auto targets =
      needs_table && !direct.empty() && direct.front().name == write.name ? lock_targets(writer.text) : "";
  // Two steps that have both written a table would wait for each other to lock it.
  if (needs_table && targets.empty() && query.follows_write) return false;
  transaction.lock_table(write, false);
  if (needs_table && !targets.empty() && transaction.try_step_sql(targets, writer.parameters)) {
    query.checked.erase(write);  // the next write may have other rows
  } else if (needs_table) {
    transaction.lock_table(write, true);
    query.checked.insert(write);
  }
  return query.rows == transaction.step_sql(query.text, query.parameters);
} catch (const SqlError&) {
  return false;
}

void ReadGuard::lock_tables(Transaction& transaction) const {
  if (const auto whole = early_.find({}); whole != early_.end())
    for (const auto& write : whole->second) transaction.lock_table(write, true);
}

std::vector<SqlRow> ReadGuard::run(Transaction& transaction, const Statement& statement, bool with_savepoint) {
  const auto& shape = statement.effects.shape;
  const auto send = [&] {
    return with_savepoint ? transaction.step_sql(statement.text, statement.parameters)
                          : transaction.step_sql_without_savepoint(statement.text, statement.parameters);
  };
  for (const auto& write : shape.writes)
    if (reads_its_table(shape, write)) transaction.lock_table(write, false);
  if (shape.kind != SqlShape::Kind::query || !locks_early(statement.effects)) return send();
  std::map<SqlWrite, std::vector<SqlRow>> locked;
  for (const auto& write : early_.at(shape.names)) {
    auto rows = lock_rows(transaction, statement, write);
    if (!rows || rows->empty()) transaction.lock_table(write, lock_for(statement, write, false) == Lock::table);
    if (rows) locked[write] = std::move(*rows);
  }
  // A locking clause can change a result, as with LIMIT or a row security policy. Then only the table's lock helps.
  auto rows = send();
  std::erase_if(locked, [&](const auto& one) { return one.second == rows; });
  for (const auto& [write, other_rows] : locked) transaction.lock_table(write, write.kind != SqlWrite::Kind::adjusts);
  return locked.empty() ? rows : send();
}

}  // namespace quadrille::runtime
