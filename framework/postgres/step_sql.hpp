#pragma once

#include "core/sql_shape.hpp"
#include "postgres/session.hpp"

namespace quadrille::postgres {

/// Runs the statements of a step in its own transaction.
class StepSql {
 public:
  explicit StepSql(Session& session) : session_(session) {}

  /// See Transaction::query_alone().
  [[nodiscard]] std::optional<std::vector<SqlRow>> query_alone(std::string_view statement,
                                                               std::span<const std::string> parameters);
  /// See Transaction::step_sql() and step_sql_without_savepoint().
  std::vector<SqlRow> run(std::string_view statement, std::span<const std::string> parameters, bool recovers = true);
  /// See Transaction::try_step_sql().
  [[nodiscard]] std::optional<std::vector<SqlRow>> try_to_run(std::string_view statement,
                                                              std::span<const std::string> parameters);
  /// Returns to the state before the step's first statement. False if it has sent none in this transaction.
  bool undo();
  /// The step has sent a statement in this transaction, which undo() would undo.
  [[nodiscard]] bool has_statements() const { return has_first_savepoint_; }
  /// The step's savepoints are gone, although it has not ended.
  void forget() { has_first_savepoint_ = has_begun_ = has_failed_block_ = false; }
  /// See Pipeline::assume_savepoint().
  void assume_savepoint(std::string name);
  /// See Transaction::end_step_sql() and end_step_sql_last().
  void end(Session::StepEnd how);

 private:
  /// Undoes the command before it throws SqlError or, with `any_rejection`, an Error(stop).
  Rows run_recoverably(Command command, bool any_rejection = false);
  void roll_back_step();
  void require_intact_block() const;
  void control(SqlControl kind, std::string_view statement);

  Session& session_;
  std::string savepoint_ = "quadrille_sql";
  bool has_short_limit_ = false;
  bool has_first_savepoint_ = false;
  bool begins_transaction_ = false;  ///< so a rollback replaces the first savepoint
  bool has_begun_ = false;           ///< the step has sent BEGIN
  bool has_failed_block_ = false;    ///< a statement has failed since the last BEGIN, savepoint or rollback
  std::exception_ptr failure_;       ///< has aborted the transaction, even if the step has caught it
};

}  // namespace quadrille::postgres
