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
  enum class StepEnd : std::uint8_t {
    now,
    last,       ///< only the framework's statements follow, and the end is sent with the first of them
    contained,  ///< the same, and the step has left nothing behind
  };
  /// Runs the deferred triggers under the step's settings, and then drops its settings, cursors and temporary tables.
  /// `first` goes before all that, if it is not null.
  void end_step(StepEnd how, const Statement* first);
  [[nodiscard]] bool is_unused() const { return !begun_ && waiting_.empty(); }
  [[nodiscard]] bool has_unsent() const { return !waiting_.empty(); }
  /// Undoes all statements so far, and keeps the connection.
  void start_over();
  /// The step's statements have left nothing behind, so the rollback needs no clean-up and nobody waits for it.
  void note_only_read() { is_in_step_ = locked_ = false; }
  /// Not for a caller's transaction.
  [[nodiscard]] const SessionSetup& setup() const { return connection_->setup(); }
  [[nodiscard]] std::size_t commands_not_done() const { return connection_ ? connection_->commands_not_done() : 0; }
  void commit();
  /// A statement and the commit in one way there and back. Nothing may depend on its answer.
  Rows run_and_commit(Command command);
  /// The same, and the next transaction begins at once, so that a pooler does not take the server connection away.
  Rows run_and_chain(Command command);

 private:
  /// Runs statements of the framework between those of a step, which may have changed the role.
  std::vector<Rows> run_in_own_role(std::vector<Command> commands);
  std::vector<Rows> commit_with(std::vector<Command> commands);
  std::vector<Rows> exchange(std::vector<Command> commands);
  std::vector<Rows> send(std::span<const Command> commands);
  void roll_back();

  std::unique_ptr<CallerTransaction> caller_;  ///< in place of pool and connection
  Pool* pool_ = nullptr;
  ConnectionPtr connection_;
  std::vector<Command> step_end_;  ///< not sent yet
  std::vector<LaterCommand> waiting_;
  std::chrono::milliseconds lock_timeout_{0};
  std::chrono::milliseconds server_lock_timeout_{0};
  bool is_in_step_ = false;
  bool is_tuned_ = true;
  bool begun_ = false;   ///< the server has answered
  bool locked_ = false;  ///< somebody may have to wait until this is over
};

}  // namespace quadrille::postgres
