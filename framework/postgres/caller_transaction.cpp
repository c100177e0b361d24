#include "postgres/caller_transaction.hpp"

#include "quadrille/sql.hpp"

#include <libpq-fe.h>

namespace quadrille::postgres {
namespace {

Rows as_result(std::vector<SqlRow> rows) {
  auto* raw = PQmakeEmptyPGresult(nullptr, PGRES_TUPLES_OK);
  Rows result(raw);
  std::vector<PGresAttDesc> columns(rows.empty() ? 0 : rows.front().size());
  if (PQsetResultAttrs(raw, static_cast<int>(columns.size()), columns.data()) == 0) throw std::bad_alloc();
  for (std::size_t row = 0; row < rows.size(); ++row)
    for (std::size_t column = 0; column < columns.size(); ++column)
      if (auto& text = rows[row].at(column);
          PQsetvalue(raw, static_cast<int>(row), static_cast<int>(column), text ? text->data() : nullptr,
                     text ? static_cast<int>(text->size()) : -1) == 0)
        throw std::bad_alloc();
  return result;
}

}  // namespace

CallerTransaction::CallerTransaction(Executor execute) : execute_(std::move(execute)) {
  execute_("SAVEPOINT quadrille_submit", {});
}

CallerTransaction::~CallerTransaction() {
  if (released_) return;
  try {
    execute_("ROLLBACK TO SAVEPOINT quadrille_submit", {});
    execute_("RELEASE SAVEPOINT quadrille_submit", {});
  } catch (const std::exception&) {
    return;  // the connection is lost, so the caller cannot commit either
  }
}

std::vector<Rows> CallerTransaction::exchange(std::span<const Command> commands) {
  std::vector<Rows> answers;
  for (const auto& command : commands) {
    SqlRow parameters;
    for (const auto& parameter : command.parameters) {
      const bool is_null = command.statement == nullptr && parameter.bytes() == sql_null;
      const auto& text = parameters.emplace_back(is_null ? std::nullopt : std::optional(parameter.text()));
      if (text) sql_detail::require_no_nul(*text);
    }
    answers.push_back(
        as_result(execute_(command.statement == nullptr ? command.text : command.statement->text, parameters)));
  }
  return answers;
}

void CallerTransaction::release() {
  execute_("NOTIFY quadrille_outbox", {});
  execute_("RELEASE SAVEPOINT quadrille_submit", {});
  released_ = true;
}

}  // namespace quadrille::postgres
