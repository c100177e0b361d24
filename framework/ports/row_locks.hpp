#pragma once

#include "ports/store.hpp"

#include <functional>

namespace quadrille {

struct SqlCommand {
  std::string text;
  std::vector<std::string> parameters;

  auto operator<=>(const SqlCommand&) const = default;
};

/// Rows that a transaction has locked.
struct LockedRows {
  SqlCommand query;          ///< locks them again; empty if they could not be locked
  std::vector<SqlRow> rows;  ///< each begins with its version, or with NULL if the role cannot read that
};

/// A write whose text does not tell which rows it replaces, such as an upsert or a function.
struct GuardedWrite {
  SqlCommand statement;
  std::function<void()> send;
  std::function<bool(const std::string& table, const LockedRows&)> approve;
  /// Asked after a write whose rows were not all locked before it. `has_searched`: the store has tried to find them.
  /// Returns nothing if its queries cannot be repeated on another connection.
  std::function<std::optional<bool>(bool has_searched)> confirm;
  std::vector<std::string> tables{};
  bool doubts_inserts = false;  ///< a new row may take the place of one that has just been deleted
};

/// What prevents lost updates in a step's own transaction. The defaults suit a store whose transactions never overlap.
class RowLocks {
 public:
  virtual ~RowLocks() = default;

  /// Waits for the other transactions that have taken this turn.
  virtual void take_turn(const std::string& /*name*/) {}
  /// The same without waiting. False if another transaction has it.
  [[nodiscard]] virtual bool try_turn(const std::string& name) {
    take_turn(name);
    return true;
  }
  /// Identifies what is committed now.
  [[nodiscard]] virtual std::string snapshot() { return {}; }
  /// Whether another transaction may have committed one of these row versions after the snapshot.
  [[nodiscard]] virtual bool is_any_newer(std::span<const std::string> /*versions*/, const std::string& /*snapshot*/) {
    return false;
  }
  /// Whether any other transaction has committed after the snapshot.
  [[nodiscard]] virtual bool has_commits_since(const std::string& /*snapshot*/) { return false; }
  /// Whether another application has an open transaction that has written or locked rows of the table.
  [[nodiscard]] virtual bool has_outside_writer(const std::string& /*table*/) { return false; }
  /// Waits until the statement gets its locks, and keeps neither them nor its effects.
  virtual void await_locks(const SqlCommand& /*statement*/) {}
  /// Sends the write. If it replaces rows of its tables and is not confirmed, it is undone, and sent again once those
  /// rows are locked and approved. False, and no effect, if they are not approved or keep changing.
  [[nodiscard]] virtual bool write_locked_rows(const GuardedWrite& write) {
    write.send();
    return true;
  }
};

}  // namespace quadrille
