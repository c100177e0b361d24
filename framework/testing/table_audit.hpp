#pragma once

#include "memory/memory_store.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace quadrille::testing {

/// Follows what each saga changes in the named tables of one participant. Changes of a number are added up, so that a
/// saga which returns what it took has changed nothing, even if other sagas have used the row in the meantime.
class TableAudit {
 public:
  /// Reads those of `names` that the participant's database has. Columns in `exempt`, as "table.column", are ignored.
  /// Throws Error if the service may not read one of them. The store outlives this object.
  TableAudit(std::string participant, memory::MemoryStore& store, const std::set<std::string>& names,
             std::set<std::string> exempt);

  [[nodiscard]] bool has_table(const std::string& name) const { return tables_.contains(name); }
  /// Attributes all changes since the last call to this saga. Returns how many rows it has read.
  std::size_t attribute_to(const std::string& saga_id);
  /// One text for each row or column that the saga has left changed, such as "has added the row ...".
  [[nodiscard]] std::vector<std::string> changes_of(const std::string& saga_id) const;

 private:
  /// What a saga has written into a column, less what it has overwritten.
  struct ColumnChange {
    long double sum = 0;                ///< of numbers
    std::map<std::string, int> counts;  ///< of other values
  };
  struct RowChange {
    int count = 0;      ///< 1: added; -1: removed
    std::string shown;  ///< the row as it was seen last
    std::map<std::string, ColumnChange> columns;
  };
  struct Table {
    std::string sql_name;
    std::vector<std::string> key;     ///< columns; empty if it has no unique key
    std::multiset<std::string> rows;  ///< as JSON
    /// By saga, then by the row's key.
    std::map<std::string, std::map<std::string, RowChange>> changes;
  };

  [[nodiscard]] static std::multiset<std::string> read_rows(Transaction& transaction, const Table& table);
  void count_row(const std::string& name, const std::string& saga_id, const std::string& row, int sign);
  [[nodiscard]] static std::string describe(const ColumnChange& change);

  std::string participant_;
  memory::MemoryStore* store_;
  std::set<std::string> exempt_;
  std::map<std::string, Table> tables_;
  std::uint64_t sql_statements_ = 0;  ///< of the store, when the rows were read
};

}  // namespace quadrille::testing
