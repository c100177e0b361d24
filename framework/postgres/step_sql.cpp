#include "postgres/step_sql.hpp"

#include "core/sql_tokens.hpp"
#include "postgres/session_setup.hpp"
#include "quadrille/sql.hpp"

#include <utility>

namespace quadrille::postgres {
namespace {

constexpr Statement keep_step{"release the step's savepoint", "RELEASE quadrille_sql"};
constexpr Statement mark_statement{"set a savepoint", "SAVEPOINT quadrille_statement"};
constexpr Statement keep_statement{"release a savepoint", "RELEASE quadrille_statement"};
constexpr Statement limit_statements{"limit the time of statements",
                                     "SELECT pg_catalog.set_config('statement_timeout', $1, true)"};
// A view can hide a row lock, and a stable function can call one that writes. Both assign a transaction id.
constexpr Statement check_only_read{"check that a query has only read", "SELECT txid_current_if_assigned() IS NULL"};

bool has_modes(std::string_view begin) {
  const auto names = shape_of(begin).names;
  return names.contains("isolation") || names.contains("read");
}

}  // namespace

std::optional<std::vector<SqlRow>> StepSql::query_alone(std::string_view statement,
                                                        std::span<const std::string> parameters) {
  const auto answers = session_.run_all(
      {{.text = std::string(statement), .parameters = {parameters.begin(), parameters.end()}, .of_step = true},
       {.statement = &check_only_read}});
  if (!answers[1].truth(0, 0)) return std::nullopt;
  session_.note_only_read();
  return answers[0].to_sql_rows();
}

std::vector<SqlRow> StepSql::run(std::string_view statement, std::span<const std::string> parameters, bool recovers) {
  try {
    std::vector<SqlRow> rows;
    Command command{
        .text = std::string(statement), .parameters = {parameters.begin(), parameters.end()}, .of_step = true};
    if (const auto kind = control_of(statement); kind != SqlControl::none)
      control(kind, statement);
    else
      rows = (recovers ? run_recoverably(std::move(command)) : session_.run(std::move(command))).to_sql_rows();
    failure_ = nullptr;
    return rows;
  } catch (const SqlError&) {
    has_failed_block_ = true;
    throw;
  } catch (const Error&) {
    if (!failure_) failure_ = std::current_exception();
    throw;
  }
}

std::optional<std::vector<SqlRow>> StepSql::try_to_run(std::string_view statement,
                                                       std::span<const std::string> parameters) try {
  Command command{
      .text = std::string(statement), .parameters = {parameters.begin(), parameters.end()}, .of_step = true};
  return run_recoverably(std::move(command), true).to_sql_rows();
} catch (const SqlError&) {
  throw;
} catch (const Error& error) {
  if (error.disposition() == Disposition::stop) return std::nullopt;
  if (!failure_) failure_ = std::current_exception();
  throw;
}

Rows StepSql::run_recoverably(Command command, bool any_rejection) {
  const bool is_first = !std::exchange(has_first_savepoint_, true);
  if (is_first) begins_transaction_ = session_.is_unused() && !SqlTokens(command.text, 1)[0].is("set");
  try {
    if (is_first && begins_transaction_) return session_.run(std::move(command));
    if (is_first) return std::move(session_.run_all({{.text = "SAVEPOINT " + savepoint_}, std::move(command)})[1]);
    return std::move(
        session_.run_all({{.statement = &mark_statement}, std::move(command), {.statement = &keep_statement}})[1]);
  } catch (const Error& error) {
    if (dynamic_cast<const SqlError*>(&error) == nullptr &&
        !(any_rejection && error.disposition() == Disposition::stop))
      throw;
    if (is_first)
      roll_back_step();
    else
      session_.run_all({{.text = "ROLLBACK TO quadrille_statement"}, {.statement = &keep_statement}});
    failure_ = nullptr;
    throw;
  }
}

void StepSql::roll_back_step() {
  if (begins_transaction_) return session_.start_over();
  session_.run({.text = "ROLLBACK TO " + savepoint_, .of_step = true});
}

void StepSql::control(SqlControl kind, std::string_view statement) {
  if (kind == SqlControl::unsupported || (kind == SqlControl::rollback && !has_begun_))
    throw Error(Disposition::park,
                "a step cannot run this " + std::string(SqlTokens(statement, 1)[0].text) +
                    " statement, because Quadrille commits its transaction; throw an exception to undo the step, or "
                    "use a savepoint",
                ReasonClass::technical);
  const auto send = [this](std::string_view text) { session_.run({.text = std::string(text), .of_step = true}); };
  if (!std::exchange(has_first_savepoint_, true)) {
    begins_transaction_ = false;
    session_.run({.text = "SAVEPOINT " + savepoint_});
  }
  const bool undoes = kind == SqlControl::rollback || kind == SqlControl::rollback_to;
  if (!undoes && (has_begun_ || kind == SqlControl::release)) require_intact_block();
  if (kind != SqlControl::prepare) has_failed_block_ = false;
  if (kind == SqlControl::begin) {
    if (!std::exchange(has_begun_, true)) send("SAVEPOINT quadrille_block");
    if (has_modes(statement)) send(statement);  // the server applies or refuses them
  } else if (kind == SqlControl::commit || kind == SqlControl::rollback) {
    if (kind == SqlControl::rollback) send("ROLLBACK TO quadrille_block");
    if (std::exchange(has_begun_, false)) send("RELEASE quadrille_block");
  } else {
    send(statement);
  }
}

void StepSql::require_intact_block() const {
  if (has_failed_block_)
    throw Error(Disposition::park,
                "a statement after BEGIN or SAVEPOINT has failed; send ROLLBACK when you catch its error",
                ReasonClass::technical);
}

bool StepSql::undo() {
  if (failure_) std::rethrow_exception(failure_);
  if (!has_first_savepoint_) return false;
  roll_back_step();
  has_begun_ = has_failed_block_ = false;
  return true;
}

void StepSql::assume_savepoint(std::string name) {
  savepoint_ = std::move(name);
  if (!std::exchange(has_short_limit_, true)) session_.later(limit_statements, {std::string(shared_statement_timeout)});
}

void StepSql::end(Session::StepEnd how) {
  const bool has_savepoint = std::exchange(has_first_savepoint_, false);
  if (std::exchange(has_begun_, false)) require_intact_block();
  has_failed_block_ = false;
  if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
  // The release also ends a SET TRANSACTION READ ONLY.
  session_.end_step(how, has_savepoint && !begins_transaction_ ? &keep_step : nullptr);
}

}  // namespace quadrille::postgres
