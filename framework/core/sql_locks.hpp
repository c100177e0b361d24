#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Derives queries that lock rows from the statements of a step. Each takes the parameters of its statement.
namespace quadrille {

/// The query with a clause that locks its rows of that table.
[[nodiscard]] std::string with_row_locks(std::string_view query, const std::string& table);

/// A query that locks the rows which an UPDATE or DELETE would change, and returns their versions or NULL. Empty for
/// any other statement.
[[nodiscard]] std::string lock_targets(std::string_view write, bool with_versions);

/// An INSERT into that table with a further returned column. Empty for any other statement.
[[nodiscard]] std::string insert_returning(std::string_view write, const std::string& table, const std::string& column);

/// The tokens of its WHERE clause, with values in place of parameters.
[[nodiscard]] std::vector<std::string> condition_of(std::string_view statement,
                                                    const std::vector<std::string>& parameters);

/// Whether it only asks for equal values, as `WHERE a = $1 AND b = 2` does. Other parameters then mean other rows.
[[nodiscard]] bool is_lookup(std::string_view query);

/// The strings and numbers in its text.
[[nodiscard]] std::vector<std::string> constants_of(std::string_view statement);

}  // namespace quadrille
