#pragma once

#include "core/recent.hpp"
#include "ports/row_locks.hpp"
#include "ports/step_sql.hpp"

#include <mutex>

namespace quadrille::runtime {

/// The locks that a query takes at once, because an earlier run has written what it reads.
struct Needs {
  std::set<SqlWrite> writes;
  std::set<SqlCommand> targets;  ///< see LockedRows::query
};

/// By SqlShape::names of the query.
using EarlyLocks = std::map<std::set<std::string>, Needs>;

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
  KnownStatements unlockable;          ///< the server has refused them a locking clause
  KnownStatements after_calls;         ///< they have been sent in a run that must not be repeated
  KnownStatements before_writes;       ///< and such a run has written what they read
  KnownStatements before_turns;        ///< and row locks were not enough for that
  KnownStatements before_hidden_rows;  ///< they precede a write whose rows a search has missed
};

/// Prevents lost updates in one run of a step. Before the step writes a table that a query has read, that query is
/// repeated under a lock. If its rows differ, the step runs again and takes the lock with the query.
///
/// A *turn* is an advisory lock, which orders steps where there are no rows to lock. The *targets* of a write are the
/// rows that it replaces. A run is *pinned* once it has made a call in its transaction, and must not be repeated then.
///
///   Query                                           Write                            Lock until the commit
///   Rows, without an aggregate, subquery or WITH    UPDATE, DELETE or upsert         Those rows
///   Any                                             INSERT                           The table's turn
///   Any other                                       Relative, as SET n = n + 1 is    The turn
///   Any other                                       Any other                        The turn and the targets
///
/// The turn makes a count(*) before an INSERT hold, but such steps then commit one at a time. FOR UPDATE replaces these
/// locks only for the rows that it returns, because it locks neither a missing row nor those of a subquery. A query
/// that asks only for equal values may take a narrow turn, which it shares only with the same query and values.
///
/// A run that holds row locks never waits for a turn, whose holder may be waiting for those rows. It runs again, and
/// takes the turn first. A pinned run cannot do that, so it waits and the holder gives way; see lock_timeout(). If both
/// are pinned, PostgreSQL ends one of them, which runs again with its stored answers.
///
/// Around a call, the order of the step's work decides:
/// - Query, call, write: no lock is held during the call. The query is repeated only if the write replaces values, the
///   step has not written that table in between, and the query returns neither the time nor a random value.
/// - Query, write, call: the step locks only rows, and takes a narrow turn.
/// - A query in a pinned run locks at once, unless the instance has seen that no write follows it. Suppose that Charge
///   inserts a payment with a new invoice number, sends that number, and then reads the customer's total. A second run
///   would draw another number, and so make another call.
///
/// REPEATABLE READ would need none of this. But a step that takes a lock and then counts would read stale rows, and
/// every step that takes from a busy resource would fail. This analysis is frozen: it gets repairs, and learns no
/// further forms.
class ReadGuard {
 public:
  struct Statement : SqlCommand {
    SqlEffects effects;
    std::vector<SqlRow> rows{};
  };
  /// Sends the statement. With `recovers`, an SqlError must not abort the transaction.
  using Send = std::function<std::vector<SqlRow>(bool recovers)>;
  struct Check {
    std::size_t query;
    SqlWrite write;
    bool is_first;  ///< of this query for such a write
  };
  /// What the job's earlier runs have found.
  struct Terms {
    EarlyLocks early;
    /// The step calls after its write, so it takes turns only with the same query and parameters.
    bool is_narrow = false;
    bool has_waited = false;                 ///< for a lock, in vain
    bool keeps_changing = false;             ///< a query has had other rows so often that it may never hold
    std::optional<SqlCommand> blocked;       ///< see blocked()
    std::set<std::string> first_turns{};     ///< see turns()
    std::chrono::milliseconds brief_wait{};  ///< see lock_timeout()
  };

  /// Runs a query on another connection, after the settings. Nothing if it fails or locks rows there.
  using ReadCommitted =
      std::function<std::optional<std::vector<SqlRow>>(std::span<const SqlCommand> settings, const SqlCommand& query)>;

  ReadGuard(Terms terms, KnownQueries& known, ReadCommitted read_committed);

  /// Remembers a query that has run outside the transaction.
  void note(const Statement& query) { remember({query}); }
  /// The queries so far are checked only for writes that overwrite, because a rerun might leave out this call.
  /// After a call in a transaction, which may carry an id that it has drawn, that holds for later queries too.
  void note_call(bool is_in_transaction);
  /// A rollback releases the locks that were taken after its savepoint.
  void note_control(SqlControl control, bool undoes_all);
  /// The run has sent all its statements.
  void note_decision();
  /// It has a lock that steps on other rows wait for, and could run again without it.
  [[nodiscard]] bool has_wide_lock() const { return has_wide_lock_ && !is_pinned_; }

  /// A pinned run may be waiting for a turn that this one has, and hold the very row that this one needs next. A run
  /// that can be repeated therefore waits only briefly while it has a turn.
  [[nodiscard]] std::chrono::milliseconds lock_timeout(std::chrono::milliseconds usual) const {
    return has_turn_ && !is_pinned_ ? std::min(usual, terms_.brief_wait) : usual;
  }

  [[nodiscard]] std::vector<Check> checks_before(const Statement& writer);
  /// The checks and the write for a shared transaction. Empty if a check is not possible there.
  [[nodiscard]] std::vector<DeferredStatement> deferred(std::span<const Check> checks, const Statement& write);
  [[nodiscard]] bool locks_early(const SqlEffects& query) const {
    return query.shape.returns_rows && terms_.early.contains(query.shape.names);
  }
  /// Called once, before the step's first statement in its own transaction.
  void begin(Transaction& transaction);
  /// Runs any statement after its checks, under the locks that it is known to need. Nothing, and no effect, if the step
  /// has to run again.
  [[nodiscard]] std::optional<std::vector<SqlRow>> run(Transaction& transaction, const Statement& statement,
                                                       std::span<const Check> checks, const Send& send);

  /// The transaction has changed counted resources, whose rows it now holds.
  void note_resources() { has_other_locks_ = true; }

  /// For another run of the job.
  [[nodiscard]] const EarlyLocks& needed() const { return needed_; }
  /// The tables whose turn it has asked for. After a wait in vain, the next run takes them before any other lock.
  [[nodiscard]] const std::set<std::string>& turns() const { return turns_; }
  /// After a lock timeout: the statement that has waited with a turn. The next run waits for it first, without one.
  [[nodiscard]] std::optional<SqlCommand> blocked() const {
    const bool is_statement = !last_sent_.text.empty() && control_of(last_sent_.text) == SqlControl::none;
    return has_turn_ && is_statement ? last_sent_ : terms_.blocked;
  }

 private:
  struct Query : Statement {
    std::set<SqlWrite> early{};  ///< whose locks it has run under
    std::set<SqlWrite> checked{};
    std::optional<std::string> snapshot{};                ///< from before it was last seen to hold
    std::set<std::string> versions{};                     ///< of rows that were locked by then
    std::optional<std::vector<SqlRow>> committed_rows{};  ///< its result without the step's own writes, if known
    std::vector<SqlCommand> settings{};                   ///< that it has run with
    bool avoids_row_locks = false;
    bool precedes_call = false;  ///< or follows one in its transaction
    bool follows_savepoint = false;
    bool precedes_write = false;  ///< of a table that it reads

    /// Only then does another result prove that someone else has written.
    [[nodiscard]] bool is_comparable() const;
    /// Its own locking clause does what the guard would do.
    [[nodiscard]] bool has_locked_for(const Statement& writer, const SqlWrite& write) const;
    [[nodiscard]] bool has_same_rows(Transaction& transaction) const;
  };
  enum class Lock : std::uint8_t {
    rows,     ///< those that the query returns
    turn,     ///< see RowLocks::take_turn()
    targets,  ///< the turn, and the rows of each write
  };
  /// What the checks of one statement share.
  struct Writing {
    const Statement& statement;
    std::optional<LockedRows> stated{};  ///< the rows of an UPDATE or DELETE
    std::vector<Check> open{};           ///< only the write itself can tell their rows
  };
  /// Sending it twice has no further effect. Dynamic SQL may write anything.
  [[nodiscard]] static bool is_repeatable(const SqlEffects& query) {
    return query.writes.empty() && !query.may_see_resources;
  }
  /// It asks only for equal values, as `WHERE room = $1` does.
  [[nodiscard]] static bool is_repeatable_lookup(const Statement& query);
  /// Such a query with FOR UPDATE. It locks nothing if its row is missing.
  [[nodiscard]] static bool is_locking_lookup(const Statement& query);
  /// A statement such as INSERT ... SELECT count(*) reads and writes by itself.
  [[nodiscard]] static bool reads_its_table(const SqlShape& shape, const SqlWrite& write);
  void remember(Query query);
  /// After a call, a second run may be parked.
  [[nodiscard]] bool is_worth_a_rerun(const Check& check, const Statement& writer) const;
  /// A pinned run cannot use what it finds out about a query, but lock_after_call() does in later ones.
  void teach_later_runs(const Query& query, Lock lock);
  void note_sent(const Statement& statement);
  [[nodiscard]] Lock lock_for(const Query& query, const SqlWrite& write, bool has_rows) const;

  // The locks and checks in the step's own transaction.
  /// Runs the query with a locking clause, if it can have one.
  std::optional<std::vector<SqlRow>> lock_rows(Transaction& transaction, Query& query, const SqlWrite& write);
  /// The wide turn is that of the table, and a narrow one that of the query with its parameters.
  void take_turn(Transaction& transaction, const Statement& query, const std::string& table);
  void take_snapshot(Transaction& transaction, Query& query);
  /// Whether no one else has changed the query's result. Also works after the step's write. Nothing if that is unknown.
  [[nodiscard]] std::optional<bool> is_unchanged(Transaction& transaction, const Query& query) const;
  /// Another connection would get the same rows from the same data.
  [[nodiscard]] bool is_portable(const SqlEffects& query) const {
    return !has_session_state_ && !query.shape.may_change_session && is_repeatable(query) && !query.varies;
  }
  /// Takes the locks for the check. False if the query's result may have changed, so that the step has to run again.
  [[nodiscard]] bool holds(Transaction& transaction, const Check& check, Writing& writing);
  /// Locks the rows of an UPDATE or DELETE. Nothing for a write whose text does not tell them, such as a trigger's.
  [[nodiscard]] static std::optional<LockedRows> stated_targets(Transaction& transaction, const SqlWrite& write,
                                                                Writing& writing);
  /// True keeps the write. False has the store undo it, and then search and lock its rows, or run the step again if it
  /// `has_searched` already. Nothing if the queries cannot be repeated on another connection.
  [[nodiscard]] std::optional<bool> hold_after_write(Transaction& transaction, std::span<const Check> checks,
                                                     bool has_searched);
  /// The write with what the store needs to complete its open checks.
  [[nodiscard]] GuardedWrite guarded(Transaction& transaction, const Writing& writing, std::function<void()> send);
  /// Whether the step may overwrite these rows with what it has computed from the query.
  [[nodiscard]] bool may_overwrite(Transaction& transaction, Query& query, const LockedRows& targets);
  /// Such a run must not be repeated, so a query locks at once unless it is known to precede no write.
  void lock_after_call(Transaction& transaction, const Statement& query);
  [[nodiscard]] bool may_lock_rows_at_once(Transaction& transaction, const Statement& query, bool precedes_write) const;
  /// Takes the locks that an earlier run has needed for the query. Returns the rows that a locking clause has found.
  [[nodiscard]] std::set<std::vector<SqlRow>> lock_early(Transaction& transaction, Query& query);
  /// Locks the rows that the earlier run was about to write, so that they cannot change after the query.
  void lock_earlier_targets(Transaction& transaction, Query& query, const Needs& needs);

  Terms terms_;
  EarlyLocks needed_;
  KnownQueries& known_;
  ReadCommitted read_committed_;
  std::vector<SqlCommand> settings_;  ///< statements such as SET LOCAL
  std::set<std::string> written_tables_;
  std::set<std::string> turns_;
  std::vector<Query> queries_;
  std::vector<std::string> first_queries_;  ///< for KnownQueries::after_calls
  std::string first_snapshot_;
  std::set<std::string> old_versions_;  ///< of rows that no one else has changed since then
  std::map<std::set<std::string>, std::set<std::string>>
      early_versions_;  ///< of the targets of each entry of EarlyLocks
  SqlCommand last_sent_;
  bool has_called_ = false;
  bool is_pinned_ = false;  ///< it has called in its transaction
  bool has_written_ = false;
  bool has_written_before_call_ = false;
  bool has_session_state_ = false;  ///< that settings_ does not reproduce, such as a temporary table
  bool has_savepoint_ = false;
  bool has_own_locks_ = false;    ///< a query with a locking clause has returned rows
  bool has_other_locks_ = false;  ///< of resources, or of rows that the guard has locked
  bool has_turn_ = false;
  bool has_wide_lock_ = false;
};

}  // namespace quadrille::runtime
