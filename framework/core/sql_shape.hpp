#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace quadrille {

/// What the text of an SQL statement reveals, for the tools that have no database to ask.
struct SqlShape {
  std::string verb;  ///< the first word
  bool returns_rows = false;
  bool has_order_by = false;
  bool calls_function = false;
  std::size_t end = 0;  ///< of its text, before a last semicolon and comments
  std::set<std::string> names;
  std::set<std::string> writes;  ///< the tables after INSERT, UPDATE, DELETE and MERGE, without schema and quotes

  [[nodiscard]] bool only_reads() const { return (verb == "select" || verb == "with") && writes.empty(); }
};

[[nodiscard]] SqlShape shape_of(std::string_view statement);

[[nodiscard]] inline bool asks_for_rows(std::string_view statement) { return shape_of(statement).returns_rows; }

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

[[nodiscard]] SqlControl control_of(std::string_view statement);

/// False only for an INSERT, UPDATE or SET without the keyword SELECT, and for what control_of() knows. A
/// command tag would not show the query in `INSERT ... SELECT`.
[[nodiscard]] bool may_read(std::string_view statement);

}  // namespace quadrille
