#pragma once

#include "postgres/pool.hpp"
#include "postgres/table_uses.hpp"

#include <future>
#include <unordered_map>

namespace quadrille::postgres {

/// Tells from the database's catalog which statements are plain; see Store::inspect(). Thread-safe.
class PlainStatements {
 public:
  explicit PlainStatements(Pool& pool) : pool_(pool) {}
  /// With `may_connect`, it takes a connection every few seconds, to notice migrations.
  [[nodiscard]] SqlEffects inspect(std::string_view statement, bool may_connect);
  /// For that long, no write of this table is plain.
  void suspend(const std::string& table, std::chrono::nanoseconds time);

 private:
  /// Why a plain statement does not have a name. Each reason includes those before it.
  enum class Reason : std::uint8_t {
    trigger,  ///< writes run a trigger whose body tells what it does
    writes,   ///< writes have other effects
    queries,  ///< even queries have
  };
  using Names = std::unordered_map<std::string, Reason>;
  /// Under steady use, another thread reads the catalog shortly before it expires, so that no step waits for that.
  void refresh();
  void read_catalog();

  Pool& pool_;
  std::mutex refreshing_;
  std::atomic<std::chrono::steady_clock::time_point> expires_at_{};
  std::mutex mutex_;
  std::optional<Names> names_;
  std::shared_ptr<const TableUses> uses_ = std::make_shared<TableUses>();
  std::map<std::string, std::chrono::steady_clock::time_point> suspended_;
  std::future<void> reading_;  ///< last, because its destructor waits for that thread
};

}  // namespace quadrille::postgres
