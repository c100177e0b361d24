#pragma once

#include "core/recurring.hpp"
#include "ports/outbox_source.hpp"
#include "ports/store.hpp"
#include "quadrille/control/v1/control.pb.h"
#include "runtime/common/outages.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

namespace quadrille::runtime {

/// Looks at a participant's database in the background, so that an instance can say in time how it is even where
/// the database is slow, and that it is. Everything it is given outlives it. Thread-safe.
class DatabaseProbe {
 public:
  DatabaseProbe(std::string participant, Store& store, OutboxSource& source, const Outages& outages, const Clock& clock);

  struct Result {
    std::string state;  ///< "ok", or why there is nothing
    std::optional<control::v1::Database> database;
  };
  /// What a look that begins now finds within the time.
  [[nodiscard]] Result look(std::chrono::milliseconds longest);

 private:
  void run();
  [[nodiscard]] Result measure() const;

  const std::string participant_;
  Store& store_;
  OutboxSource& source_;
  const Outages& outages_;
  const Clock& clock_;
  std::mutex mutex_;
  std::condition_variable_any bell_;
  std::uint64_t begun_ = 0;  ///< looks are counted
  std::uint64_t done_ = 0;
  Result last_;
  Recurring task_;
};

}  // namespace quadrille::runtime
