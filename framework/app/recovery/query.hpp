#pragma once

#include "ports/store.hpp"

namespace quadrille::recovery {

using Texts = std::vector<std::string>;

/// NULL becomes the empty string.
inline std::vector<Texts> query(Transaction& transaction, std::string_view statement, const Texts& parameters = {}) {
  std::vector<Texts> rows;
  for (const auto& row : transaction.sql(statement, parameters)) {
    rows.emplace_back();
    for (const auto& value : row) rows.back().push_back(value.value_or(""));
  }
  return rows;
}

/// Runs in a transaction of its own.
inline std::vector<Texts> query(Store& store, std::string_view statement, const Texts& parameters = {}) {
  const auto transaction = store.begin();
  auto rows = query(*transaction, statement, parameters);
  transaction->commit();
  return rows;
}

/// The first value of the result; empty if there is none.
template <class Database>
[[nodiscard]] std::string query_text(Database& database, std::string_view statement, const Texts& parameters = {}) {
  const auto rows = query(database, statement, parameters);
  return rows.empty() ? "" : rows.front().front();
}

template <class Database>
[[nodiscard]] std::uint64_t query_number(Database& database, std::string_view statement, const Texts& parameters = {}) {
  return std::stoull("0" + query_text(database, statement, parameters));
}

/// The statement selects one timestamptz. Returns the epoch if there is none.
[[nodiscard]] inline TimePoint query_time(Store& store, const std::string& statement, const Texts& parameters = {}) {
  return TimePoint(std::chrono::microseconds(
      query_number(store, "SELECT (extract(epoch FROM (" + statement + ")) * 1000000)::bigint", parameters)));
}

}  // namespace quadrille::recovery
