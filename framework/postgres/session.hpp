#pragma once

#include "core/clock.hpp"
#include "postgres/caller_transaction.hpp"
#include "postgres/joined_writes.hpp"
#include "postgres/pool.hpp"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The first half of the key of the advisory locks behind SerialLock.
#define SERIAL_LOCKS "1363432530"

namespace quadrille::postgres {

/// A time as parameter of `at(...)`: microseconds since 1970.
[[nodiscard]] std::string micros(TimePoint time);

/// One open database transaction: the only place that runs statements. It begins with its first statement, in the same
/// way to the server. Rolls back unless committed; gives its connection back to the pool unless it is broken. Used by
/// one thread.
class Session {
 public:
  explicit Session(Pool& pool) : pool_(&pool), connection_(pool.take()) {}
  explicit Session(Executor execute) : caller_(std::make_unique<CallerTransaction>(std::move(execute))), begun_(true) {}
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  Rows run(const Statement& statement, ParameterList parameters = {});
  Rows run(Command command);
  /// The session's only statement, which changes nothing. It needs no BEGIN and ROLLBACK unless a pooler does.
  Rows read_alone(const Statement& statement, ParameterList parameters = {});
  /// A statement of the service's own; not prepared.
  Rows run_once(std::string_view text, std::span<const std::string> parameters);
  /// All in one way to the server and back; the answers in their order.
  std::vector<Rows> run_all(std::vector<Command> commands);
  using Answered = decltype(LaterCommand::answered);
  /// One whose answer nobody waits for: carried out with whatever comes next, the commit at the latest, which then
  /// throws what it would have thrown.
  void later(const Statement& statement, ParameterList parameters, Answered answered = {});
  /// The same for the commands of a Pipeline.
  void assume(std::vector<Command> commands);
  /// For the statements that are run from now on, but not for those of later(). See Transaction::limit_lock_waits().
  void limit_lock_waits(std::chrono::milliseconds longest) { lock_timeout_ = longest; }
  /// Like later(), but in a transaction of its own, which follows the commit without a round trip.
  void after_commit(const Statement& statement, ParameterList parameters);

  /// See StepSql::begin().
  void begin_step(Isolation isolation, SerialLock lock);
  /// Sends `last` with whatever comes next. Then runs the deferred triggers under the step's settings, and drops its
  /// settings, cursors and temporary tables.
  void end_step(std::vector<Command> last);
  /// Whatever this transaction reads can make it, or another step, run again.
  [[nodiscard]] bool is_serializable() const { return isolation_ == Isolation::serializable; }
  void note_outside_call() { has_old_snapshot_ = is_serializable(); }
  /// Its snapshot is older than an outside call, so it can neither see nor change the rows that were stored since.
  [[nodiscard]] bool has_old_snapshot() const { return has_old_snapshot_; }
  [[nodiscard]] bool has_unsent() const { return !waiting_.empty(); }
  /// Not for a caller's transaction.
  [[nodiscard]] const SessionSetup& setup() const { return connection_->setup(); }
  void commit();
  /// A statement and the commit in one way there and back. Nothing may depend on its answer.
  Rows run_and_commit(Command command);
  /// The same, and the next transaction begins at once, so that a pooler does not take the server connection away.
  Rows run_and_chain(Command command);

 private:
  /// Runs statements of the framework between those of a step, which may have changed the role.
  std::vector<Rows> run_in_own_role(std::vector<Command> commands);
  // These two return the answers to `commands`.
  std::vector<Rows> commit_with(std::vector<Command> commands);
  std::vector<Rows> exchange(std::vector<Command> commands);
  [[nodiscard]] std::vector<Command> begin_commands() const;
  std::vector<Rows> send(std::span<const Command> commands);
  void roll_back();

  std::unique_ptr<CallerTransaction> caller_;  ///< in place of pool and connection
  Pool* pool_ = nullptr;
  ConnectionPtr connection_;
  std::vector<Command> step_end_;  ///< not sent yet
  std::vector<LaterCommand> waiting_;
  std::vector<Command> after_commit_;
  Isolation isolation_ = Isolation::read_committed;
  SerialLock serial_lock_ = SerialLock::none;
  bool has_old_snapshot_ = false;
  std::chrono::milliseconds lock_timeout_{0};
  std::chrono::milliseconds server_lock_timeout_{0};
  bool is_in_step_ = false;
  bool is_tuned_ = true;
  bool begun_ = false;   ///< the server has answered
  bool locked_ = false;  ///< somebody may have to wait until this is over
};

}  // namespace quadrille::postgres
