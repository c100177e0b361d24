#pragma once

#include "core/recent.hpp"
#include "ports/step_sql.hpp"

#include <mutex>

namespace quadrille::runtime {

/// A write for which a query has to hold.
struct Need {
  SqlWrite write;
  std::string targets{};  ///< a query that locks the rows of the write, which spares a lock on its table
  std::vector<std::string> parameters{};

  auto operator<=>(const Need&) const = default;
};

/// By SqlShape::names of the query. Those under no names lock their tables at the start of the transaction.
using EarlyLocks = std::map<std::set<std::string>, std::set<Need>>;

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

/// What an instance has learned about the queries of its steps.
struct KnownQueries {
  KnownStatements unlockable;     ///< the server has refused them a locking clause
  KnownStatements after_calls;    ///< they have been sent in a run that must not be repeated
  KnownStatements before_writes;  ///< and such a run has written what they read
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
  struct Check {
    std::size_t query;
    Need need;
  };

  /// `is_narrow`: until its call, the step locks no table, and takes turns only with the same query and parameters.
  ReadGuard(EarlyLocks early, bool is_narrow, KnownQueries& known)
      : early_(std::move(early)), is_narrow_(is_narrow), known_(known) {}

  /// Remembers a statement that has run, if it has returned what it has read without a lock.
  void note(const Statement& statement);
  /// The queries so far are checked only for writes that overwrite, because a rerun might leave out this call.
  /// After a call in a transaction, which may carry an id that it has drawn, that holds for later queries too.
  void note_call(bool is_in_transaction);
  /// A rollback releases the locks that were taken after its savepoint.
  void note_control(SqlControl control, bool undoes_all);
  /// The run has sent all its statements.
  void note_decision();
  /// It has a lock that steps on other rows wait for, and could run again without it.
  [[nodiscard]] bool has_wide_lock() const { return has_wide_lock_ && !is_pinned_; }

  [[nodiscard]] std::vector<Check> checks_before(const Statement& writer);
  /// The checks and the write for a shared transaction. Empty if a check is not possible there.
  [[nodiscard]] std::vector<DeferredStatement> deferred(std::span<const Check> checks, const Statement& write);
  /// False if the step has to run again.
  [[nodiscard]] bool holds(Transaction& transaction, const Check& check, const Statement& writer);
  [[nodiscard]] bool locks_early(const SqlEffects& query) const {
    return query.shape.returns_rows && early_.contains(query.shape.names);
  }
  /// Called once, before the step's first statement in its own transaction.
  void lock_tables(Transaction& transaction);
  /// Runs any statement, under the locks that it is known to need.
  [[nodiscard]] std::vector<SqlRow> run(Transaction& transaction, const Statement& statement, bool with_savepoint);

  /// For another run of the job.
  [[nodiscard]] const EarlyLocks& needed() const { return needed_; }
  /// Other jobs of the step could use needed() only by locking a whole table.
  [[nodiscard]] bool is_costly() const { return is_costly_; }

 private:
  struct Query : Statement {
    std::set<Need> early{};  ///< whose locks it has run under
    std::set<Need> checked{};
    bool precedes_call = false;  ///< or follows one in its transaction
    bool follows_savepoint = false;
    bool follows_write = false;   ///< of a table that it reads
    bool precedes_write = false;  ///< the same
  };
  enum class Lock : std::uint8_t {
    rows,   ///< those that the query returns
    turn,   ///< see Transaction::lock_table()
    table,  ///< the turn, and the rows of the write if they are known, or else all rows
  };
  [[nodiscard]] Lock lock_for(const Statement& query, const SqlWrite& write, bool has_rows) const;
  [[nodiscard]] static Need need_of(Lock lock, const SqlWrite& write, const Statement& writer);
  /// Runs the query with a locking clause, if it can have one.
  std::optional<std::vector<SqlRow>> lock_rows(Transaction& transaction, const Statement& query, const SqlWrite& write);
  void lock_table(Transaction& transaction, const Statement& query, const Need& need, bool against_writers);

  const EarlyLocks early_;
  const bool is_narrow_;
  EarlyLocks needed_ = early_;
  KnownQueries& known_;
  std::vector<Query> queries_;
  std::set<std::string> written_;
  std::vector<std::string> first_queries_;  ///< for KnownQueries::after_calls
  bool has_called_ = false;
  bool is_pinned_ = false;  ///< it has called in its transaction
  bool has_savepoint_ = false;
  bool has_wide_lock_ = false;
  bool is_costly_ = false;
};

}  // namespace quadrille::runtime
