#include "postgres/rows.hpp"

#include "core/busy.hpp"
#include "ports/quantities.hpp"
#include "postgres/translate.hpp"
#include "quadrille/sql.hpp"
#include "quadrille/sql_types.hpp"

#include <libpq-fe.h>

#include <charconv>

namespace quadrille::postgres {
namespace {

constexpr const char* stream_has_moved = "QD001";  // as quadrille.append_or_fail says it
constexpr const char* stale_balance = "QD002";     // these two: quadrille.settle_resources
constexpr const char* resource_locked = "QD003";
constexpr const char* lock_not_available = "55P03";
constexpr const char* deadlock = "40P01";
constexpr const char* not_serializable = "40001";

template <class Number>
Number parse(std::string_view text) {
  Number number{};
  const auto* end = text.data() + text.size();
  if (const auto result = std::from_chars(text.data(), end, number); result.ec != std::errc{} || result.ptr != end)
    throw Error(Disposition::stop, "PostgreSQL sent '" + std::string(text) + "' where a number was expected");
  return number;
}

}  // namespace

void Rows::Clear::operator()(pg_result* result) const { PQclear(result); }

Rows::Rows(pg_result* result) : result_(result) {}

std::size_t Rows::size() const { return static_cast<std::size_t>(PQntuples(result_.get())); }

std::string_view Rows::view(std::size_t row, std::size_t column) const {
  const auto r = static_cast<int>(row);
  const auto c = static_cast<int>(column);
  return {PQgetvalue(result_.get(), r, c), static_cast<std::size_t>(PQgetlength(result_.get(), r, c))};
}

bool Rows::is_null(std::size_t row, std::size_t column) const {
  return PQgetisnull(result_.get(), static_cast<int>(row), static_cast<int>(column)) != 0;
}

std::int64_t Rows::number(std::size_t row, std::size_t column) const { return parse<std::int64_t>(view(row, column)); }

std::uint64_t Rows::count(std::size_t row, std::size_t column) const { return parse<std::uint64_t>(view(row, column)); }

namespace {

/// Of the built-in arrays, only this one has semicolons between its elements.
constexpr Oid box_array_type = 1020;

/// A step's reader gets no types, so every array reaches it in one form.
void separate_by_commas(std::optional<std::string>& array) {
  if (const auto elements = array ? sql_detail::array_elements(*array, ';') : std::nullopt)
    array = sql_detail::write_array(*elements);
}

}  // namespace

std::vector<SqlRow> Rows::to_sql_rows() const {
  const auto columns = static_cast<std::size_t>(PQnfields(result_.get()));
  std::vector<SqlRow> rows(size());
  for (std::size_t row = 0; row < rows.size(); ++row)
    for (std::size_t column = 0; column < columns; ++column)
      rows[row].push_back(is_null(row, column) ? std::nullopt : std::optional(text(row, column)));
  for (std::size_t column = 0; column < columns; ++column)
    if (PQftype(result_.get(), static_cast<int>(column)) == box_array_type)
      for (auto& row : rows) separate_by_commas(row[column]);
  return rows;
}

std::string_view Rows::tag() const { return PQcmdStatus(result_.get()); }

std::string_view Rows::sqlstate() const {
  const char* state = PQresultErrorField(result_.get(), PG_DIAG_SQLSTATE);
  return state == nullptr ? "" : state;
}

bool Rows::succeeded() const {
  const auto status = PQresultStatus(result_.get());
  return status == PGRES_TUPLES_OK || status == PGRES_COMMAND_OK;
}

// A policy of row security shares its SQLSTATE with a missing privilege, and RAISE can use any. The routine that has
// reported the error tells them apart.
bool Rows::is_rejection() const {
  const char* field = PQresultErrorField(result_.get(), PG_DIAG_SOURCE_FUNCTION);
  const std::string_view routine = field == nullptr ? "" : field;
  return routine == "exec_stmt_raise" || routine == "ExecWithCheckOptions" || rejects_data(sqlstate());
}

std::exception_ptr Rows::failure(const char* doing, Author author) const {
  if (succeeded() || PQresultStatus(result_.get()) == PGRES_PIPELINE_ABORTED) return {};
  const auto state = sqlstate();
  if (author != Author::framework && is_rejection()) {
    // The text names step.execute, because only the errors of step.query can be caught.
    const bool is_write = author == Author::step_write;
    const auto rejection = rejection_of(is_write ? "run a statement of step.execute" : doing, std::string(state), PQresultErrorMessage(result_.get()));
    if (is_write) return std::make_exception_ptr(rejection);
    const char* name = PQresultErrorField(result_.get(), PG_DIAG_CONSTRAINT_NAME);
    return std::make_exception_ptr(SqlError(rejection, std::string(state), name == nullptr ? "" : name));
  }
  if (state == stream_has_moved)
    return std::make_exception_ptr(VersionConflict(PQresultErrorField(result_.get(), PG_DIAG_MESSAGE_PRIMARY)));
  if (state == stale_balance) return std::make_exception_ptr(StaleBalance());
  if (state == resource_locked)
    return std::make_exception_ptr(Busy("another transaction keeps a counted resource locked",
                                        PQresultErrorField(result_.get(), PG_DIAG_MESSAGE_PRIMARY)));
  const auto error = failure_of(doing, std::string(state), PQresultErrorMessage(result_.get()));
  if (state == lock_not_available) {
    // The first line of the context names the row and its table. Further lines may quote statements and values.
    const char* field = PQresultErrorField(result_.get(), PG_DIAG_CONTEXT);
    const std::string context = field == nullptr ? "" : field;
    return std::make_exception_ptr(
        Busy(error.what() + (context.starts_with("while ") ? " " + context.substr(0, context.find('\n')) : "")));
  }
  if (state == deadlock || state == not_serializable) return std::make_exception_ptr(Conflict(error.what()));
  return std::make_exception_ptr(error);
}

bool Rows::agreed() const { return PQresultStatus(result_.get()) == PGRES_PIPELINE_SYNC; }

}  // namespace quadrille::postgres
