#include "runtime/engine/read_guard.hpp"

#include "core/sql_locks.hpp"
#include "quadrille/sql.hpp"

#include <algorithm>

namespace quadrille::runtime {

bool ReadGuard::reads_its_table(const SqlShape& shape, const SqlWrite& write) {
  return std::ranges::any_of(shape.sources, [&](const auto& source) {
    return source.table == write.table && (!source.is_locked || shape.verb == "insert");
  });
}

bool ReadGuard::Query::is_comparable() const { return is_repeatable(effects) && !effects.varies && !precedes_write; }

bool ReadGuard::Query::has_locked_for(const Statement& writer, const SqlWrite& write) const {
  if (effects.unlocked.contains(write.table) || rows.empty()) return false;
  if (effects.shape.claims_rows || !is_repeatable(effects)) return true;
  if (write.kind == SqlWrite::Kind::inserts) return false;
  // While it waited for its rows, others may have appeared. That matters to a write which can reach beyond them.
  return precedes_call || !is_comparable() ||
         (write.kind != SqlWrite::Kind::upserts &&
          (!effects.is_lockable || condition_of(text, parameters) == condition_of(writer.text, writer.parameters)));
}

bool ReadGuard::Query::has_same_rows(Transaction& transaction) const try {
  return is_repeatable(effects) && rows == transaction.step_sql(text, parameters);
} catch (const SqlError&) {
  return false;
}

ReadGuard::ReadGuard(Terms terms, KnownQueries& known, ReadCommitted read_committed)
    : terms_(std::move(terms)), known_(known), read_committed_(std::move(read_committed)) {
  for (const auto& [names, needs] : terms_.early) needed_[names].writes = needs.writes;
}

void ReadGuard::remember(Query query) {
  if (!query.effects.shape.returns_rows || query.effects.reads.empty()) return;
  query.precedes_call = is_pinned_;
  query.follows_savepoint = has_savepoint_;
  if (is_portable(query.effects) &&
      std::ranges::find_first_of(written_tables_, query.effects.reads) == written_tables_.end())
    query.committed_rows = query.rows;
  queries_.push_back(std::move(query));
}

void ReadGuard::note_call(bool is_in_transaction) {
  is_pinned_ |= is_in_transaction;
  has_written_before_call_ = has_written_;
  for (auto& query : queries_) {
    query.precedes_call = true;
    if (!terms_.is_narrow || has_called_) continue;
    query.checked.clear();  // its locks have not kept other writers away
    query.snapshot.reset();
  }
  has_called_ = true;
}

void ReadGuard::note_control(SqlControl control, bool undoes_all) {
  has_savepoint_ |= control == SqlControl::begin || control == SqlControl::savepoint;
  if (control != SqlControl::rollback && control != SqlControl::rollback_to) return;
  has_session_state_ |= !settings_.empty();
  for (auto& query : queries_) {
    query.checked = query.early;
    if (!(undoes_all || query.follows_savepoint) || !is_repeatable(query.effects) || query.effects.varies) continue;
    query.checked.clear();
    query.early.clear();
    query.effects.unlocked = query.effects.reads;
    query.precedes_write = false;
  }
}

bool ReadGuard::is_worth_a_rerun(const Check& check, const Statement& writer) const {
  if (check.write.kind < SqlWrite::Kind::overwrites) return false;
  if (queries_[check.query].is_comparable()) return true;
  if (check.is_first) return false;
  // Without committed rows, only a row's version can tell, and that may belong to a row which the query has not read.
  const auto& verb = writer.effects.shape.verb;
  const auto reads_again = [&](const Query& later) { return later.effects.reads.contains(check.write.table); };
  return !is_pinned_ || (verb != "update" && verb != "delete" &&
                         (queries_[check.query].committed_rows == queries_[check.query].rows ||
                          std::ranges::none_of(std::span(queries_).subspan(check.query + 1), reads_again)));
}

std::vector<ReadGuard::Check> ReadGuard::checks_before(const Statement& writer) {
  std::vector<Check> checks;
  for (const auto& write : writer.effects.writes)
    for (std::size_t i = 0; i < queries_.size(); ++i) {
      auto& query = queries_[i];
      if (!query.effects.reads.contains(write.table) || query.has_locked_for(writer, write)) continue;
      const auto lock = lock_for(query, write, !query.rows.empty());
      const bool is_first = !query.checked.contains(write);
      if (!is_first && lock != Lock::targets) continue;
      if (is_pinned_) known_.before_writes.set(query.text, true);
      if (is_pinned_ && lock != Lock::rows) known_.before_turns.set(query.text, true);
      if (query.precedes_call && !is_worth_a_rerun({i, write, is_first}, writer)) continue;
      checks.push_back({i, write, is_first});
      query.checked.insert(write);
      needed_[query.effects.shape.names].writes.insert(write);
    }
  return checks;
}

void ReadGuard::note_sent(const Statement& statement) {
  has_written_ |= !is_repeatable(statement.effects);
  if (const auto& shape = statement.effects.shape; shape.may_change_session) {
    settings_.push_back({statement.text, statement.parameters});
    has_session_state_ |= !is_repeatable(statement.effects) || !statement.effects.reads.empty() ||
                          !(shape.verb == "set" || shape.only_reads());
  }
  for (const auto& write : statement.effects.writes) {
    written_tables_.insert(write.table);
    for (auto& query : queries_) query.precedes_write |= query.effects.reads.contains(write.table);
  }
}

ReadGuard::Lock ReadGuard::lock_for(const Query& query, const SqlWrite& write, bool has_rows) const {
  using enum SqlWrite::Kind;
  const bool is_lockable =
      query.effects.is_lockable && is_repeatable(query.effects) && !known_.unlockable.contains(query.text);
  if (write.kind == inserts) return Lock::turn;
  if (is_lockable && has_rows) return query.avoids_row_locks ? Lock::targets : Lock::rows;
  // A write that replaces no value only has to be ordered among the steps that have read the table. But it would hide
  // a row's version from the check of a later write.
  return write.kind != adjusts || query.snapshot ? Lock::targets : Lock::turn;
}

std::vector<DeferredStatement> ReadGuard::deferred(std::span<const Check> checks, const Statement& write) {
  std::vector<DeferredStatement> all;
  for (const auto& check : checks) {
    const auto& query = queries_[check.query];
    const auto lock = lock_for(query, check.write, !query.rows.empty());
    if (lock == Lock::targets || query.precedes_call) return {};
    all.push_back({lock == Lock::rows ? with_row_locks(query.text, check.write.table) : query.text, query.parameters,
                   check.write, query.rows, lock == Lock::turn, true});
  }
  const auto& shape = write.effects.shape;
  const auto& target = shape.writes.front();
  all.push_back({write.text, write.parameters, target, write.rows, reads_its_table(shape, target)});
  if (std::ranges::any_of(all, &DeferredStatement::takes_turn)) {
    if (terms_.is_narrow) return {};
    has_wide_lock_ = true;
  }
  note_sent(write);
  return all;
}

}  // namespace quadrille::runtime
