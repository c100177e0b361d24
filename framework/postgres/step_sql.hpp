#pragma once

#include "core/sql_shape.hpp"
#include "postgres/coordination.hpp"

namespace quadrille::postgres {

/// Each query runs in a savepoint, so that its step can catch a rejection. Another savepoint precedes the step's first
/// statement, for Step::undo_sql().
class PostgresStepSql final : public StepSql {
 public:
  PostgresStepSql(Session& session, PostgresQuantities& quantities) : session_(session), quantities_(quantities) {}

  void begin(Isolation isolation, SerialLock lock) override { session_.begin_step(isolation, lock); }
  std::vector<SqlRow> query(std::string_view statement, std::span<const std::string> parameters,
                            Commands earlier) override;
  [[nodiscard]] std::optional<std::vector<SqlRow>> try_query(std::string_view statement) override;
  void execute(Commands commands) override;
  void end() override;
  void end_with_commit(Commands last) override { session_.end_step(close(last)); }
  void note_outside_call() override { session_.note_outside_call(); }
  [[nodiscard]] bool has_effects() override;
  [[nodiscard]] bool has_written_what_it_read() override;
  [[nodiscard]] std::set<std::string> written_tables() override;

  /// The step's savepoints are gone, although it has not ended.
  void forget() { has_savepoint_ = has_begun_ = has_failed_block_ = false; }

 private:
  /// The step's savepoint if it has none yet, and then the commands.
  [[nodiscard]] std::vector<Command> open(Commands commands);
  /// The commands, and the release of that savepoint. Throws if the step has left the transaction unfit to commit.
  [[nodiscard]] std::vector<Command> close(Commands last);
  /// Sends the statement in a savepoint. After an error of its own, roll_back_statement() has to follow.
  Rows send(Command statement, Commands earlier);
  void roll_back_statement();
  void undo();
  void control(SqlControl kind, std::string_view statement);
  void require_intact_block() const;

  Session& session_;
  PostgresQuantities& quantities_;
  bool has_savepoint_ = false;
  bool has_begun_ = false;         ///< the step has sent BEGIN
  bool has_failed_block_ = false;  ///< a statement has failed since the last BEGIN, savepoint or rollback
  bool may_notify_ = false;        ///< PostgreSQL does not show a queued notification
  std::exception_ptr failure_;     ///< has aborted the transaction, even if the step has caught it
};

}  // namespace quadrille::postgres
