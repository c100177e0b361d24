#pragma once

#include "postgres/connection.hpp"

#include <chrono>
#include <condition_variable>
#include <list>
#include <mutex>
#include <vector>

namespace quadrille::postgres {

/// A bounded pool. Thread-safe.
class Pool {
 public:
  explicit Pool(PostgresSettings settings) : settings_(std::move(settings)) {}

  /// An idle connection, or a new one. Callers wait in turn while all are in use or the server refuses more.
  /// Throws Busy when none comes free in time.
  [[nodiscard]] ConnectionPtr take();
  /// Gives one back; a broken one is not to be given back but to be dropped, and forgotten by lost().
  void give_back(ConnectionPtr connection);
  void lost();

 private:
  /// Null: the caller may open one.
  [[nodiscard]] ConnectionPtr await_turn(std::chrono::steady_clock::time_point deadline);
  void had_again();

  const PostgresSettings settings_;
  std::mutex mutex_;
  std::condition_variable freed_;
  std::vector<ConnectionPtr> idle_;
  int open_ = 0;  ///< idle or in use
  int opening_ = 0;
  std::list<std::thread::id> waiters_;
  std::string refusal_;  ///< why the last connection could not be opened
  std::chrono::steady_clock::time_point open_again_at_;
  bool has_logged_in_ = false;
  bool lost_one_ = false;  ///< and has had none since
};

}  // namespace quadrille::postgres
