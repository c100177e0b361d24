#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// A change that a statement makes to a table.
struct SqlWrite {
  enum class Kind : std::uint8_t {
    inserts,     ///< it only adds rows
    adjusts,     ///< each new value follows from the old one, as in `n = n + 1`
    overwrites,  ///< any other UPDATE or DELETE
    upserts,     ///< it overwrites a row, or else adds it
  };
  std::string table;  ///< without its schema and quotes
  Kind kind = Kind::inserts;
  std::string name{};  ///< the table as SQL text

  auto operator<=>(const SqlWrite&) const = default;
};

/// What the text of an SQL statement reveals.
struct SqlShape {
  enum class Kind : std::uint8_t {
    query,  ///< a SELECT that writes nothing, and locks no row against updates
    write,  ///< an INSERT, UPDATE or DELETE that returns no rows
    other,
  };
  struct Source {
    std::string table;
    std::string alias;  ///< as SQL text
    std::size_t token = 0;
    /// A locking clause covers it, and either the statement's rows are the locked ones, or it `claims_rows`.
    bool is_locked = false;
  };
  Kind kind = Kind::other;
  std::string verb;  ///< the first word
  bool returns_rows = false;
  bool only_confirms = false;  ///< an INSERT, UPDATE or DELETE that ends in RETURNING 1
  bool locks_rows = false;
  bool claims_rows = false;  ///< it locks rows and writes too, or skips locked rows
  bool has_order_by = false;
  bool may_name_all_columns = false;  ///< as `SELECT *` does
  bool is_simple = false;             ///< one SELECT that neither groups rows nor has a subquery
  bool may_change_session = false;    ///< as SET, CREATE TEMP TABLE and dynamic SQL may
  bool varies = false;                ///< its result has a random value or the time
  bool uses_start_time = false;       ///< of its transaction, as now() does
  std::size_t end = 0;                ///< of its text, before a last semicolon and comments
  std::set<std::string> names;
  std::set<std::string> equated;  ///< the names in conditions like `a = b` and `a IN (...)`, but not `a = $1`
  std::set<std::string> functions;
  std::vector<Source> sources;
  std::vector<SqlWrite> writes;

  [[nodiscard]] bool ranks_rows() const {
    return has_order_by || functions.contains("max") || functions.contains("min");
  }
  [[nodiscard]] bool only_reads() const { return (verb == "select" || verb == "with") && writes.empty(); }
};

/// For the body of a function, the names, functions, sources and writes are those of all its statements.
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

}  // namespace quadrille
