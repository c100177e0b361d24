#pragma once

#include <string>
#include <string_view>

/// Derives queries that lock rows from the statements of a step. Each takes the parameters of its statement.
namespace quadrille {

/// The query with a clause that locks its rows of that table.
[[nodiscard]] std::string with_row_locks(std::string_view query, const std::string& table);

/// A query that locks the rows which an UPDATE or DELETE would change. Empty for any other statement.
[[nodiscard]] std::string lock_targets(std::string_view write);

}  // namespace quadrille
