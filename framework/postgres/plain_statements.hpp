#pragma once

#include "core/sql_shape.hpp"
#include "postgres/pool.hpp"

#include <unordered_map>

namespace quadrille::postgres {

/// Tells from the database's catalog which statements are plain; see Store::is_plain(). Thread-safe.
class PlainStatements {
 public:
  explicit PlainStatements(Pool& pool) : pool_(pool) {}
  /// Takes a connection every few seconds, to notice migrations.
  [[nodiscard]] bool contains(const SqlShape& statement);
  /// For that long, no write of this table is plain.
  void suspend(const std::string& table, std::chrono::nanoseconds time);

 private:
  /// The words that a plain statement does not have. True: not even a query.
  using Names = std::unordered_map<std::string, bool>;
  void refresh();

  Pool& pool_;
  std::mutex refreshing_;
  std::chrono::steady_clock::time_point next_reading_;
  std::mutex mutex_;
  std::optional<Names> names_;
  std::map<std::string, std::chrono::steady_clock::time_point> suspended_;
};

}  // namespace quadrille::postgres
