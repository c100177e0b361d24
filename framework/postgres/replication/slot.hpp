#pragma once

#include "ports/store.hpp"
#include "postgres/replication/bytes.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::postgres {

/// The replication slot of the store's database, as statements over ordinary connections. Thread-safe.
class Slot {
 public:
  explicit Slot(Store& store) : store_(store) {}

  enum class State { there, missing, lost };
  [[nodiscard]] State state(const std::string& name);
  [[nodiscard]] std::string name();
  /// Throws Error(stop) where there is no publication: nobody could read the slot, and it would keep the log for ever.
  void create(const std::string& name);
  void drop(const std::string& name);
  /// Bytes of WAL that the server retains for the slot; empty if there is none. Tells `report_lost` whether the server
  /// has invalidated it.
  [[nodiscard]] std::optional<std::uint64_t> lag_bytes(const std::function<void(bool)>& report_lost);
  /// Where the log ends now: what is visible to anybody was written before it.
  [[nodiscard]] Lsn end_of_log();
  /// Throws Error(stop) that names everything a tailing relay lacks, each with its fix. Returns warnings.
  [[nodiscard]] std::vector<std::string> check(const std::string& conninfo);

 private:
  Store& store_;
};

}  // namespace quadrille::postgres
