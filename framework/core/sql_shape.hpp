#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// What the text of an SQL statement reveals. Words in literals and comments count too, so a doubt means `other`.
struct SqlShape {
  enum class Kind : std::uint8_t {
    query,  ///< a SELECT without a row lock
    write,  ///< an INSERT, UPDATE or DELETE that returns no rows
    other,
  };
  Kind kind = Kind::other;
  std::string table;  ///< the target of any INSERT, UPDATE or DELETE, without its schema
  bool only_inserts = false;
  bool reads_unlocked = false;  ///< a SELECT or WITH that reads a relation, and has no locking clause
  std::vector<std::string> words;
};

[[nodiscard]] SqlShape shape_of(std::string_view statement);

/// The keywords and the parts of identifiers in a text, in lower case.
[[nodiscard]] std::vector<std::string> sql_words(std::string_view text);

}  // namespace quadrille
