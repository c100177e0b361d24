#include "runtime/http_api/sql_list.hpp"

#include "contract/json_message.hpp"
#include "core/sql_shape.hpp"
#include "quadrille/sql.hpp"
#include "runtime/commands/responses.hpp"

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include <cctype>
#include <stdexcept>

namespace quadrille::runtime {
namespace {

/// A shorter timeout of the session stays.
constexpr const char* restrict_transaction =
    "SELECT pg_catalog.set_config('transaction_read_only', 'on', true), pg_catalog.set_config('statement_timeout', "
    "least(5000, nullif(1000 * extract(epoch FROM current_setting('statement_timeout')::interval), 0))::int::text, "
    "true)";

std::string as_base64(const std::string& bytes) { return "translate(encode(" + bytes + ", 'base64'), chr(10), '')"; }
std::string as_seconds(const std::string& time) { return "extract(epoch FROM " + time + "::interval)::numeric || 's'"; }

/// Converts the elements, which `converted` calls `element`, if the column is an array of this type. Any other column,
/// such as a JSON array, is taken as it is.
std::string converted_array(const std::string& column, const std::string& type, const std::string& converted) {
  return "CASE WHEN pg_typeof(" + column + ") = '" + type + "[]'::regtype AND " + column +
         " IS NOT NULL THEN to_json(ARRAY(SELECT " + converted + " FROM unnest(" + column + "::text::" + type +
         "[]) WITH ORDINALITY AS elements (element, place) ORDER BY place)) ELSE to_json(" + column + ") END";
}

std::string array_column_for(const google::protobuf::FieldDescriptor& field, const std::string& column) {
  if (field.type() == google::protobuf::FieldDescriptor::TYPE_BYTES)
    return converted_array(column, "bytea", as_base64("element"));
  if (field.message_type() == nullptr) return column;
  const auto& type = field.message_type()->full_name();
  if (type == "google.protobuf.Timestamp") return converted_array(column, "timestamp", "element::timestamptz");
  if (type == "google.protobuf.Duration") return converted_array(column, "interval", as_seconds("element"));
  return column;
}

/// The field's column, converted so that PostgreSQL's JSON for it is Protobuf's. A column of a type that cannot be
/// converted fails when the statement is planned.
std::string column_for(const google::protobuf::FieldDescriptor& field) {
  using Field = google::protobuf::FieldDescriptor;
  auto column = "\"" + std::string(field.name()) + "\"";
  if (field.type() == Field::TYPE_STRING) return column + (field.is_repeated() ? "::text[]" : "::text");
  if (field.is_repeated()) return array_column_for(field, column);
  if (field.type() == Field::TYPE_ENUM) return column;
  if (field.type() == Field::TYPE_BYTES) return as_base64(column);
  if (field.type() == Field::TYPE_BOOL) return column + "::boolean";
  if (field.message_type() == nullptr) return column + " * 1";
  const auto& type = field.message_type()->full_name();
  if (type == "google.protobuf.Timestamp") return column + "::timestamptz";
  if (type == "google.protobuf.Duration") return as_seconds(column);
  return column;
}

}  // namespace

/// PostgreSQL has refused the statement, and would refuse it again.
class SqlList::Rejected final : public std::runtime_error {
 public:
  Rejected(const std::string& what, bool is_about_data) : std::runtime_error(what), is_about_data_(is_about_data) {}
  [[nodiscard]] bool is_about_data() const { return is_about_data_; }

 private:
  bool is_about_data_;
};

SqlList::SqlList(const Edge::ListRoute& route, Store& store, const Callers& callers)
    : route_(route), store_(store), callers_(callers), name_("list " + route.path) {
  if (route.query != nullptr) check_query_message(route.path, *route.query->GetDescriptor());
  if (!shape_of(route.statement).has_order_by)
    throw Error(Disposition::stop, name_ +
                                       ": the statement has no ORDER BY, so its pages could repeat and skip rows; "
                                       "order it by columns that identify a row");
}

std::string SqlList::page_statement(std::uint32_t limit, std::uint32_t offset) const {
  const auto& row = *route_.row->GetDescriptor();
  std::string columns;
  for (int i = 0; i < row.field_count(); ++i)
    columns += (i == 0 ? "" : ", ") + column_for(*row.field(i)) + " AS \"" + std::string(row.field(i)->name()) + "\"";
  const auto statement = route_.statement.substr(0, shape_of(route_.statement).end);
  return "SELECT CASE WHEN sum(octet_length(item)) OVER (ROWS UNBOUNDED PRECEDING) <= " +
         std::to_string(max_page_bytes) + " THEN item END FROM (SELECT to_json(fields.*)::text AS item FROM (SELECT " +
         columns + " FROM (" + statement + "\n) AS quadrille_list LIMIT " + std::to_string(limit) + " OFFSET " +
         std::to_string(offset) + ") AS fields) AS page";
}

std::vector<SqlRow> SqlList::read(const std::string& statement, const std::vector<std::string>& values) const {
  // The rollback undoes settings and roles. After a step's query, it also releases the session's advisory locks.
  const auto transaction = store_.begin();
  transaction->sql(restrict_transaction, {});
  try {
    return transaction->step_sql().query(statement, values, {});
  } catch (const SqlError& error) {
    throw Rejected(name_ + ": " + error.what(), true);
  } catch (const Error& error) {
    if (error.reason_class() == ReasonClass::overload || dynamic_cast<const Contention*>(&error) != nullptr)
      throw Error(Disposition::retry, name_ + ": " + error.what(), error.reason_class());
    transaction->sql("ROLLBACK AND CHAIN", {});  // throws if the connection has failed, and not the statement
    throw Rejected(name_ + ": " + error.what(), false);
  }
}

std::vector<std::string> SqlList::null_values() const {
  const auto count = route_.query != nullptr ? route_.query->GetDescriptor()->field_count() : 0;
  return {static_cast<std::size_t>(count), std::string(sql_null)};
}

void SqlList::check() const {
  const auto values = null_values();
  try {
    static_cast<void>(read(page_statement(0, 0), values));
  } catch (const Rejected& rejected) {
    throw Error(Disposition::stop, rejected.what() + std::string(". A list needs one read-only SELECT that uses ") +
                                       std::to_string(values.size()) +
                                       " parameter(s) and has a column of a matching type for each field of " +
                                       std::string(route_.row->GetTypeName()));
  }
}

std::optional<http::Response> SqlList::find_unfit_value(const std::vector<std::string>& values) const {
  // The server's error does not name the parameter, so each value is tried alone.
  const auto no_rows = page_statement(0, 0);
  for (std::size_t i = 0; i < values.size(); ++i) {
    auto only_one = null_values();
    only_one[i] = values[i];
    try {
      static_cast<void>(read(no_rows, only_one));
    } catch (const Rejected&) {
      const auto type = read("SELECT pg_typeof($" + std::to_string(i + 1) + ")::text FROM (SELECT count(*) FROM (" +
                                 no_rows + ") AS nothing) AS one",
                             null_values());
      return invalid_parameter(std::string(route_.query->GetDescriptor()->field(static_cast<int>(i))->name()),
                               "a valid value of the type " + type.at(0).at(0).value_or(""));
    }
  }
  return std::nullopt;
}

std::string SqlList::item_of(const std::string& row) const {
  const std::unique_ptr<google::protobuf::Message> message(route_.row->New());
  if (const auto error = contract::read_json_message(row, *message))
    throw std::runtime_error(name_ + ": a row does not fit " + std::string(message->GetTypeName()) + ": " + *error);
  return json_of(*message);
}

http::Response SqlList::page(const http::Request& request, std::unique_ptr<google::protobuf::Message>& query) const {
  if (route_.query != nullptr) query.reset(route_.query->New());
  const auto parsed = parse_list_request(request, callers_, query.get());
  if (const auto* problem = std::get_if<http::Response>(&parsed)) return *problem;
  const auto& [values, limit, offset] = std::get<ListRequest>(parsed);
  std::vector<SqlRow> rows;
  try {
    rows = read(page_statement(limit + 1, offset), values);  // the extra row shows that another page follows
  } catch (const Rejected& rejected) {
    if (auto problem = rejected.is_about_data() ? find_unfit_value(values) : std::nullopt) return *problem;
    throw;
  }
  std::string items;
  std::size_t count = 0;
  for (; count < rows.size() && count < limit; ++count) {
    const auto& row = rows[count].front();
    if (!row) break;  // the statement returns NULL in place of a row that is too large
    const auto item = (count == 0 ? "" : ",") + item_of(*row);
    if (items.size() + item.size() > max_page_bytes) break;
    items += item;
  }
  if (count == 0 && !rows.empty())
    throw std::runtime_error(name_ + ": the row at offset " + std::to_string(offset) +
                             " is larger than a page of 1 MiB; select fewer or shorter columns");
  auto body = "{\"items\":[" + items + "]";
  if (count < rows.size()) body += ",\"next\":" + nlohmann::json(address_at_offset(request, offset + count)).dump();
  return {200, body + "}\n", "application/json", {}};
}

}  // namespace quadrille::runtime
