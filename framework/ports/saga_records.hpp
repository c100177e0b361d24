#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quadrille {

/// Partial joins and correlation values. A facet of Transaction; the caller holds the lock of the aggregate's key.
class SagaRecords {
 public:
  virtual ~SagaRecords() = default;

  /// An event that waits for the other events of its join.
  struct Arrival {
    std::string slot;  ///< unique within the join
    std::string saga_id;
    std::string trace_context;
    std::string trigger;  ///< the serialized trigger message, with this event only
  };
  /// The number of arrivals in other slots than this one.
  [[nodiscard]] virtual std::size_t count_others(const std::string& join, const std::string& slot) = 0;
  /// In the byte order of their slots.
  [[nodiscard]] virtual std::vector<Arrival> arrivals(const std::string& join) = 0;
  /// Does nothing if the slot is taken.
  virtual void add_arrival(const std::string& join, const Arrival& arrival) = 0;
  virtual void remove_arrivals(const std::string& join) = 0;

  /// Binds the value of a field to an aggregate. False if it is bound to another aggregate.
  [[nodiscard]] virtual bool correlate(const std::string& field, const std::string& value, const std::string& key) = 0;
  struct Correlation {
    std::string field;
    std::string value;
    std::string key;
    std::string error_if_taken{};  ///< empty if another aggregate may keep the value
  };
  /// The same for many. By the commit, it sets `all_bound`, or throws VersionConflict for a value with an error.
  virtual void correlate_last(std::span<const Correlation> correlations, bool& all_bound);
  /// The aggregates of those values that are bound, by value.
  [[nodiscard]] virtual std::map<std::string, std::string> correlated_keys(const std::string& field,
                                                                           std::span<const std::string> values) = 0;
  [[nodiscard]] std::optional<std::string> correlated_key(const std::string& field, const std::string& value);
};

}  // namespace quadrille
