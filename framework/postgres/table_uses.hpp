#pragma once

#include "ports/step_sql.hpp"
#include "postgres/rows.hpp"

#include <unordered_map>

namespace quadrille::postgres {

/// Follows a statement through views, functions and triggers to the tables that it reads and writes.
class TableUses {
 public:
  /// Returns the rows for the constructor.
  static const char* const query;
  TableUses() = default;
  explicit TableUses(const Rows& catalog);

  /// Leaves SqlEffects::is_plain and is_contained false. `bodies` gets those of the functions that it reaches.
  [[nodiscard]] SqlEffects effects_of(std::string_view statement, std::vector<const SqlShape*>& bodies) const;

 private:
  /// A column that may hold the start time or the id of a transaction.
  struct Stamp {
    std::string column;
    bool is_default = false;  ///< it gets that value if an INSERT gives none
    bool is_in_key = false;
  };
  /// Of all relations and functions of one name, whatever their schemas.
  struct Definition {
    std::vector<SqlShape> bodies;
    std::vector<std::string> bases;      ///< of a view, or the parent of a partition
    std::vector<std::string> functions;  ///< that a view calls
    std::vector<std::string> triggers;
    std::vector<std::string> checked_columns;  ///< by a CHECK constraint of the table or of a domain
    std::vector<Stamp> stamps;
    bool is_view = false;
    bool varies = false;
    bool hides_rows = false;  ///< from a locking clause, as an aggregate or a view with a subquery does
  };
  struct Walk;
  std::unordered_map<std::string, Definition> definitions_;
};

}  // namespace quadrille::postgres
