#include "runtime/steps/parameter_types.hpp"

#include "quadrille/sql_types.hpp"

namespace quadrille::runtime {
namespace {

/// The input function tells bytea from other types, also behind a domain.
constexpr const char* read_types = R"(
SELECT CASE WHEN t.typinput = 'byteain'::regproc OR t.typbasetype = 'bytea'::regtype THEN 'bytea'
            WHEN e.typinput = 'byteain'::regproc OR e.typbasetype = 'bytea'::regtype THEN 'bytea[]' ELSE '' END
FROM pg_catalog.pg_prepared_statements, unnest(parameter_types::oid[]) WITH ORDINALITY AS p (id, number)
  JOIN pg_catalog.pg_type t ON t.oid = id LEFT JOIN pg_catalog.pg_type e ON e.oid = t.typelem
WHERE name = 'quadrille_types' ORDER BY number)";

std::vector<std::string> ask_server(Transaction& transaction, const std::string& statement) {
  auto& sql = transaction.step_sql();
  std::vector<std::string> types;
  if (!sql.try_query("PREPARE quadrille_types AS " + statement)) return types;
  const auto rows = sql.try_query(read_types);
  static_cast<void>(sql.try_query("DEALLOCATE quadrille_types"));
  for (const auto& row : rows.value_or(std::vector<SqlRow>())) types.push_back(row.at(0).value_or(""));
  return types;
}

std::string encoded_as(const std::string& type, std::string_view value) {
  if (type == "bytea") return sql_detail::write_bytea(value);
  if (auto elements = type == "bytea[]" ? sql_detail::array_elements(value) : std::nullopt) {
    for (auto& element : *elements)
      if (element) element = sql_detail::write_bytea(*element);
    return sql_detail::write_array(*elements);
  }
  sql_detail::require_no_nul(value);
  return std::string(value);
}

}  // namespace

std::vector<std::string> ParameterTypes::encoded(std::string_view statement, std::span<const std::string> parameters,
                                                 StepDatabase& database, TimePoint now) {
  std::vector<std::string> all(parameters.begin(), parameters.end());
  std::optional<std::vector<std::string>> types;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!all[i].starts_with(sql_detail::maybe_bytes)) continue;
    if (!types) types = types_of(std::string(statement), database, now);
    all[i] = encoded_as(i < types->size() ? (*types)[i] : "", sql_detail::unmarked(parameters[i]));
  }
  return all;
}

std::vector<std::string> ParameterTypes::types_of(const std::string& statement, StepDatabase& database, TimePoint now) {
  constexpr std::chrono::seconds lifetime{5};
  std::unique_lock lock(mutex_);
  if (const auto* known = known_.find(statement); known != nullptr && now < known->until) return known->types;
  lock.unlock();
  std::vector<std::string> types;
  database.read([&](Transaction& transaction) { types = ask_server(transaction, statement); });
  lock.lock();
  if (!types.empty()) known_.put(statement, {types, now + lifetime});
  return types;
}

}  // namespace quadrille::runtime
