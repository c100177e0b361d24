#pragma once

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

namespace quadrille {

/// Whether an SQL statement returns rows.
[[nodiscard]] inline bool asks_for_rows(std::string_view statement) {
  std::string words(statement);
  std::ranges::transform(words, words.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  words.erase(0, words.find_first_not_of(" \t\n"));
  return words.starts_with("SELECT") || words.starts_with("WITH") || words.starts_with("VALUES") ||
         words.starts_with("TABLE") || words.find("RETURNING") != std::string::npos;
}

/// Whether an SQL statement is a plain SELECT.
[[nodiscard]] inline bool only_reads(std::string_view statement) {
  statement.remove_prefix(std::min(statement.find_first_not_of(" \t\n"), statement.size()));
  return std::ranges::equal(statement.substr(0, 6), std::string_view("SELECT"), {},
                            [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
}

}  // namespace quadrille
