#pragma once

#include "postgres/connection.hpp"

namespace quadrille::postgres {

/// Runs a session's statements in a savepoint of the calling program's transaction. Rolls back to it unless released.
class CallerTransaction {
 public:
  explicit CallerTransaction(Executor execute);
  ~CallerTransaction();
  CallerTransaction(const CallerTransaction&) = delete;
  CallerTransaction& operator=(const CallerTransaction&) = delete;

  [[nodiscard]] std::vector<Rows> exchange(std::span<const Command> commands);
  /// Keeps the work. The caller's commit wakes the relay.
  void release();

 private:
  const Executor execute_;
  bool released_ = false;
};

}  // namespace quadrille::postgres
