#include "postgres/step_sql.hpp"

#include "core/lower_case.hpp"
#include "core/sql_tokens.hpp"
#include "postgres/translate.hpp"
#include "quadrille/detail/step_runtime.hpp"
#include "quadrille/sql.hpp"

#include <utility>

namespace quadrille::postgres {
namespace {

constexpr Statement mark_step{"set the step's savepoint", "SAVEPOINT quadrille_sql"};
constexpr Statement keep_step{"release the step's savepoint", "RELEASE quadrille_sql"};
constexpr Statement mark_statement{"set a savepoint", "SAVEPOINT quadrille_statement"};
constexpr Statement keep_statement{"release a savepoint", "RELEASE quadrille_statement"};

// A write or a row lock assigns a transaction id. The excluded advisory locks are those of SerialLock.
constexpr Statement find_effects{"check that a step has only read", R"(
  SELECT pg_catalog.txid_current_if_assigned() IS NOT NULL OR EXISTS (
    SELECT FROM pg_catalog.pg_locks
    WHERE pid = pg_catalog.pg_backend_pid() AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'SIReadLock')
      AND locktype <> 'virtualxid' AND NOT (locktype = 'advisory' AND classid = )" SERIAL_LOCKS "))"};

// A rollback to a savepoint releases the locks that were taken after it.
#define LOCKED_TABLES                                                                                  \
  "FROM pg_catalog.pg_locks l JOIN pg_catalog.pg_class c ON c.oid = l.relation "                       \
  "WHERE l.pid = pg_catalog.pg_backend_pid() AND c.relkind IN ('r', 'f') AND c.relpersistence <> 't' " \
  "AND c.relnamespace NOT IN ('quadrille'::regnamespace, 'pg_catalog'::regnamespace) "

constexpr Statement find_read_and_written{"compare the tables that a step has read and written",
                                          "SELECT " LOCKED_TABLES
                                          "GROUP BY c.oid HAVING bool_or(l.mode = 'AccessShareLock') AND "
                                          "bool_or(l.mode = 'RowExclusiveLock')"};

constexpr Statement find_written{"find the tables that a step has written",
                                 "SELECT (SELECT relname FROM pg_catalog.pg_class WHERE oid = "
                                 "coalesce(pg_catalog.pg_partition_root(c.oid), c.oid)) " LOCKED_TABLES
                                 "AND l.mode = 'RowExclusiveLock' "
                                 "AND pg_catalog.txid_current_if_assigned() IS NOT NULL"};

Command as_query(std::string_view statement, std::span<const std::string> parameters = {}) {
  return {.text = std::string(statement),
          .parameters = {parameters.begin(), parameters.end()},
          .author = Author::step_query};
}

void add_writes(std::vector<Command>& commands, StepSql::Commands writes) {
  for (const auto& [text, parameters] : writes)
    commands.push_back(
        {.text = text, .parameters = {parameters.begin(), parameters.end()}, .author = Author::step_write});
}

/// For the advice on privileges.
std::string texts_of(StepSql::Commands commands, std::string_view last = {}) {
  std::string texts;
  for (const auto& command : commands) texts += command.text + "\n";
  return texts.append(last);
}

bool names_notify(std::string_view statement) { return lower_case(std::string(statement)).contains("notify"); }

bool has_modes(std::string_view begin) {
  const auto names = shape_of(begin).names;
  return names.contains("isolation") || names.contains("read");
}

}  // namespace

std::vector<Command> PostgresStepSql::open(Commands commands) {
  std::vector<Command> all;
  if (!std::exchange(has_savepoint_, true)) {
    quantities_.remember_changes();
    all.push_back({.statement = &mark_step, .author = Author::step_write});
  }
  add_writes(all, commands);
  for (const auto& command : commands) may_notify_ |= names_notify(command.text);
  return all;
}

Rows PostgresStepSql::send(Command statement, Commands earlier) {
  may_notify_ |= names_notify(statement.text);
  auto commands = open(earlier);
  commands.push_back({.statement = &mark_statement});
  commands.push_back(std::move(statement));
  commands.push_back({.statement = &keep_statement});
  auto answers = session_.run_all(std::move(commands));
  return std::move(answers[answers.size() - 2]);
}

void PostgresStepSql::roll_back_statement() {
  session_.run_all({{.text = "ROLLBACK TO quadrille_statement"}, {.statement = &keep_statement}});
}

std::vector<SqlRow> PostgresStepSql::query(std::string_view statement, std::span<const std::string> parameters,
                                           Commands earlier) {
  try {
    const auto kind = control_of(statement);
    std::vector<SqlRow> rows;
    if (statement == detail::undo_sql_statement) {
      undo();
    } else if (kind == SqlControl::none) {
      rows = send(as_query(statement, parameters), earlier).to_sql_rows();
    } else {
      if (auto commands = open(earlier); !commands.empty()) session_.run_all(std::move(commands));
      control(kind, statement);
    }
    failure_ = nullptr;  // the transaction is not aborted, or no longer
    return rows;
  } catch (const SqlError&) {
    has_failed_block_ = true;
    roll_back_statement();
    throw;
  } catch (const Error& error) {
    const auto fault = as_fault_of_step(error, texts_of(earlier, statement));
    if (!failure_) failure_ = fault;
    std::rethrow_exception(fault);
  }
}

std::optional<std::vector<SqlRow>> PostgresStepSql::try_query(std::string_view statement) try {
  return send(as_query(statement), {}).to_sql_rows();
} catch (const SqlError&) {
  roll_back_statement();
  throw;
} catch (const Error& error) {
  if (error.disposition() != Disposition::stop) throw;
  roll_back_statement();
  return std::nullopt;
}

void PostgresStepSql::execute(Commands commands) try {
  if (commands.empty()) return;
  session_.run_all(open(commands));
  failure_ = nullptr;
} catch (const Error& error) {
  std::rethrow_exception(failure_ = as_fault_of_step(error, texts_of(commands)));
}

void PostgresStepSql::control(SqlControl kind, std::string_view statement) {
  if (kind == SqlControl::unsupported || (kind == SqlControl::rollback && !has_begun_))
    throw Error(Disposition::park,
                "a step cannot run this " + std::string(SqlTokens(statement, 1)[0].text) +
                    " statement, because Quadrille commits its transaction; throw an exception to undo the step, or "
                    "use a savepoint",
                ReasonClass::technical);
  const auto send_text = [this](std::string_view text) {
    session_.run({.text = std::string(text), .author = Author::step_write});
  };
  const bool undoes = kind == SqlControl::rollback || kind == SqlControl::rollback_to;
  if (undoes) quantities_.note_rollback();
  if (!undoes && (has_begun_ || kind == SqlControl::release)) require_intact_block();
  if (kind != SqlControl::prepare) has_failed_block_ = false;
  if (kind == SqlControl::begin) {
    if (!std::exchange(has_begun_, true)) send_text("SAVEPOINT quadrille_block");
    if (has_modes(statement)) send_text(statement);  // the server applies or refuses them
  } else if (kind == SqlControl::commit || kind == SqlControl::rollback) {
    if (kind == SqlControl::rollback) send_text("ROLLBACK TO quadrille_block");
    if (std::exchange(has_begun_, false)) send_text("RELEASE quadrille_block");
  } else {
    send_text(statement);
  }
}

void PostgresStepSql::require_intact_block() const {
  if (has_failed_block_)
    throw Error(Disposition::park,
                "a statement after BEGIN or SAVEPOINT has failed; send ROLLBACK when you catch its error",
                ReasonClass::technical);
}

void PostgresStepSql::undo() {
  if (failure_) std::rethrow_exception(failure_);
  if (!has_savepoint_) return;
  session_.run({.text = std::string(detail::undo_sql_statement), .author = Author::step_write});
  has_begun_ = has_failed_block_ = false;
  quantities_.repeat_changes();
}

std::vector<Command> PostgresStepSql::close(Commands last) {
  const bool had_savepoint = std::exchange(has_savepoint_, false);
  if (std::exchange(has_begun_, false)) require_intact_block();
  has_failed_block_ = false;
  if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
  std::vector<Command> commands;
  add_writes(commands, last);
  if (had_savepoint) commands.push_back({.statement = &keep_step});  // which also ends a SET TRANSACTION READ ONLY
  return commands;
}

void PostgresStepSql::end() try {
  session_.end_step(close({}));
  session_.run_all({});
} catch (const Error& error) {
  std::rethrow_exception(as_fault_of_step(error, {}));
}

bool PostgresStepSql::has_effects() { return may_notify_ || session_.run(find_effects).truth(0, 0); }

bool PostgresStepSql::has_written_what_it_read() { return !session_.run(find_read_and_written).empty(); }

std::set<std::string> PostgresStepSql::written_tables() {
  const auto rows = session_.run(find_written);
  std::set<std::string> tables;
  for (std::size_t i = 0; i < rows.size(); ++i) tables.insert(rows.text(i, 0));
  return tables;
}

}  // namespace quadrille::postgres
