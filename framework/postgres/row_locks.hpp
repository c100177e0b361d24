#pragma once

#include "ports/row_locks.hpp"
#include "postgres/session.hpp"

namespace quadrille::postgres {

class PostgresRowLocks final : public RowLocks {
 public:
  PostgresRowLocks(Transaction& transaction, Session& session) : transaction_(transaction), session_(session) {}

  void take_turn(const std::string& name) override;
  [[nodiscard]] bool try_turn(const std::string& name) override;
  [[nodiscard]] std::string snapshot() override;
  [[nodiscard]] bool is_any_newer(std::span<const std::string> versions, const std::string& snapshot) override;
  [[nodiscard]] bool has_commits_since(const std::string& snapshot) override;
  [[nodiscard]] bool has_outside_writer(const std::string& table) override;
  void await_locks(const SqlCommand& statement) override;
  [[nodiscard]] bool write_locked_rows(const GuardedWrite& write) override;

 private:
  Transaction& transaction_;
  Session& session_;
};

}  // namespace quadrille::postgres
