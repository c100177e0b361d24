#pragma once

#include "quadrille/runtime.hpp"

#include <pqxx/pqxx>

namespace quadrille {

/// For Runtime::submit() inside a libpqxx transaction, which must outlive the result. The program links libpqxx itself.
inline SqlExecutor in_transaction(pqxx::transaction_base& transaction) {
  return [&transaction](const std::string& statement, const Step::Row& parameters) {
#if PQXX_VERSION_MAJOR < 7
    std::vector<const char*> texts;
    for (const auto& parameter : parameters) texts.push_back(parameter ? parameter->c_str() : nullptr);
    const auto result = transaction.exec_params(statement, pqxx::prepare::make_dynamic_params(texts));
#else
    pqxx::params values;
    for (const auto& parameter : parameters) values.append(parameter);
#if PQXX_VERSION_MAJOR == 7 && PQXX_VERSION_MINOR < 10
    const auto result = transaction.exec_params(statement, values);
#else
    const auto result = transaction.exec(statement, values);
#endif
#endif
    std::vector<Step::Row> rows;
    for (const auto& row : result) {
      auto& columns = rows.emplace_back();
      for (const auto& field : row)
        columns.push_back(field.is_null() ? std::nullopt : std::optional<std::string>(field.c_str()));
    }
    return rows;
  };
}

}  // namespace quadrille
