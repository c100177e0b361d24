#pragma once

#include <algorithm>
#include <cctype>
#include <cstdint>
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

/// Removes the next word of a statement and returns it in capitals. Skips spaces, semicolons and comments.
[[nodiscard]] inline std::string take_sql_word(std::string_view& text) {
  for (int depth = 0; !text.empty();) {
    std::size_t skipped = 2;
    if (text.starts_with("/*"))
      ++depth;
    else if (depth > 0 && text.starts_with("*/"))
      --depth;
    else if (depth > 0 || text.front() == ';' || std::isspace(static_cast<unsigned char>(text.front())) != 0)
      skipped = 1;
    else if (text.starts_with("--"))
      skipped = std::min(text.find_first_of("\r\n"), text.size());
    else
      break;
    text.remove_prefix(skipped);
  }
  std::string word;
  for (; !text.empty() && (std::isalnum(static_cast<unsigned char>(text.front())) != 0 || text.front() == '_');
       text.remove_prefix(1))
    word += static_cast<char>(std::toupper(static_cast<unsigned char>(text.front())));
  return word;
}

/// What a statement does to its transaction or connection.
enum class SqlControl : std::uint8_t {
  none,
  begin,
  commit,
  rollback,
  savepoint,
  release,
  rollback_to,
  prepare,
  unsupported
};

[[nodiscard]] inline SqlControl control_of(std::string_view statement) {
  const auto first = take_sql_word(statement);
  const auto second = take_sql_word(statement);
  const auto third = take_sql_word(statement);
  if (first == "BEGIN" || first == "START") return SqlControl::begin;
  if (first == "COMMIT" || first == "END") return SqlControl::commit;
  if (first == "ROLLBACK" || first == "ABORT")
    return second == "TO" || third == "TO" ? SqlControl::rollback_to : SqlControl::rollback;
  if (first == "SAVEPOINT") return SqlControl::savepoint;
  if (first == "RELEASE") return SqlControl::release;
  const bool ends_ours =
      (first == "PREPARE" && second == "TRANSACTION") || (first == "DEALLOCATE" && (second == "ALL" || third == "ALL"));
  if (ends_ours) return SqlControl::unsupported;
  return first == "PREPARE" ? SqlControl::prepare : SqlControl::none;
}

}  // namespace quadrille
