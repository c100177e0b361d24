#pragma once

#include "core/recent.hpp"
#include "ports/step_sql.hpp"

#include <mutex>

namespace quadrille::runtime {

/// The writes that follow queries, by SqlShape::names of the query. Those under no names lock their tables at the
/// start.
using EarlyLocks = std::map<std::set<std::string>, std::set<SqlWrite>>;

/// A set of statements that an instance has met recently. Thread-safe.
class KnownStatements {
 public:
  [[nodiscard]] bool contains(const std::string& text) const {
    const std::scoped_lock lock(mutex_);
    return texts_.find(text) != nullptr;
  }
  void set(const std::string& text, bool belongs) {
    const std::scoped_lock lock(mutex_);
    if (belongs) return texts_.put(text, true, text.size());
    static_cast<void>(texts_.take(text));
  }

 private:
  mutable std::mutex mutex_;
  Recent<std::string, bool> texts_{1'000, 1U << 20U};
};

/// Prevents lost updates in one run of a step. Before the step writes a table that a query has read, that query is
/// repeated under a lock. If its rows differ, the step runs again and takes the lock with the query.
class ReadGuard {
 public:
  struct Statement {
    std::string text;
    std::vector<std::string> parameters;
    SqlEffects effects;
    std::vector<SqlRow> rows{};
  };
  /// A query that has to hold for a write.
  struct Check {
    std::size_t query;
    SqlWrite write;
  };

  /// `unlockable` has the queries to which the server has refused a locking clause.
  ReadGuard(EarlyLocks early, KnownStatements& unlockable) : early_(std::move(early)), unlockable_(unlockable) {}

  /// Remembers a statement that has run, if it is a query without a lock.
  void note(Statement statement);
  /// Queries before a call are checked only for writes that overwrite, because a rerun might leave out that call.
  void note_call(bool is_in_transaction);
  /// The locks so far may be gone.
  void note_rollback();
  [[nodiscard]] bool has_queries() const { return !queries_.empty(); }

  [[nodiscard]] std::vector<Check> checks_before(const SqlEffects& statement);
  /// The checks and the write for a shared transaction. Empty if a check is not possible there.
  [[nodiscard]] std::vector<DeferredStatement> deferred(std::span<const Check> checks, const Statement& write) const;
  /// False if the step has to run again.
  [[nodiscard]] bool holds(Transaction& transaction, const Check& check, const Statement& writer);
  [[nodiscard]] bool locks_early(const SqlEffects& query) const { return early_.contains(query.shape.names); }
  /// Called once, before the step's first statement in its own transaction.
  void lock_tables(Transaction& transaction) const;
  /// Runs any statement, under the locks that it is known to need.
  [[nodiscard]] std::vector<SqlRow> run(Transaction& transaction, const Statement& statement, bool with_savepoint);

  /// For another run of the job.
  [[nodiscard]] const EarlyLocks& needed() const { return needed_; }
  /// With needed(), other jobs of the step would lock a whole table, or hold a connection during a call.
  [[nodiscard]] bool is_costly() const { return is_costly_; }

 private:
  struct Query : Statement {
    std::set<SqlWrite> checked{};
    bool precedes_call = false;
    bool follows_write = false;  ///< of a table that it reads
  };
  enum class Lock : std::uint8_t {
    rows,   ///< those that the query returns
    turn,   ///< see Transaction::lock_table()
    table,  ///< the turn, and the rows of the write if they are known, or else all rows
  };
  [[nodiscard]] Lock lock_for(const Statement& query, const SqlWrite& write, bool has_rows) const;
  /// Runs the query with a locking clause, if it can have one.
  std::optional<std::vector<SqlRow>> lock_rows(Transaction& transaction, const Statement& query, const SqlWrite& write);

  const EarlyLocks early_;
  EarlyLocks needed_ = early_;
  KnownStatements& unlockable_;
  std::vector<Query> queries_;
  std::set<std::string> written_;
  bool has_called_outside_transaction_ = false;
  bool is_costly_ = false;
};

}  // namespace quadrille::runtime
