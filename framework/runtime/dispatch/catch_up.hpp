#pragma once

#include "core/clock.hpp"
#include "ports/broker.hpp"
#include "ports/store.hpp"
#include "runtime/engine/scheduling/backlog_mark.hpp"
#include "telemetry/log.hpp"

#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// A round ends after this long without progress. The broker has redelivered the messages of a dead instance by then.
inline constexpr std::chrono::seconds catch_up_patience{45};

/// Finds out up to which time a participant has the broker's messages. A round notes the end of the broker's stream,
/// and lasts until the consumers have reached it, so new traffic cannot prolong it. While a timer waits, each instance
/// stores and acknowledges its slow deliveries, even those whose step is running, so a slow call holds up only its own
/// saga.
class CatchUp {
 public:
  struct Consumers {
    std::vector<std::string> events;   ///< of all partitions
    std::vector<std::string> imports;  ///< on the streams of external services
    /// Those of the imports that fail. If the broker does not know one, its stream is missing, and holds no message.
    std::vector<std::string> failing{};
    /// How many messages of the consumer this instance holds unacknowledged, from after one sequence up to another.
    std::function<std::uint64_t(const std::string&, std::uint64_t, std::uint64_t)> held{};
  };

  /// Everything outlives this object.
  CatchUp(Broker& broker, Store& store, const Clock& clock, const telemetry::Log& log, BacklogMark& mark)
      : broker_(broker), store_(store), clock_(clock), log_(log), mark_(mark) {}

  /// Moves BacklogMark::received_until. Asks the broker while that is before `wanted`, and after an absence. Called by
  /// one thread. Throws what the broker and the store throw.
  void step(const Consumers& consumers, TimePoint wanted);
  /// This instance has not read the broker until now. Thread-safe.
  void note_absence() { mark_.returned_at = clock_.now(); }

 private:
  struct Goal {
    std::uint64_t end = UINT64_MAX;
    std::uint64_t position = 0;  ///< rises with each delivery and each acknowledgement up to the end
  };
  struct Round {
    bool is_open = false;
    TimePoint began{};
    std::chrono::steady_clock::time_point moved_at{};
    std::chrono::steady_clock::time_point reported_at{};
    std::map<std::string, Goal> goals;  ///< of the consumers that have not reached theirs
  };

  /// Does nothing if the round is open and has begun at `earliest` or later.
  void open(Round& round, const std::vector<std::string>& consumers, TimePoint began, TimePoint earliest) const;
  /// An external message becomes an event in the outbox, and reaches its steps once that is published.
  void follow_imports(const Consumers& consumers, TimePoint earliest);
  void follow(Round& round, std::span<const ConsumerProgress> reports, const Consumers& consumers);
  [[nodiscard]] bool is_overdue(const Round& round) const;
  /// For a round that ends although its goals are not reached.
  void warn_of_giving_up(const Round& round) const;

  Broker& broker_;
  Store& store_;
  const Clock& clock_;
  const telemetry::Log& log_;
  BacklogMark& mark_;
  Round importing_;
  TimePoint imports_acknowledged_at_{};  ///< in that round
  TimePoint imported_{};                 ///< the external messages of this time are in the stream of events
  Round handling_;
};

}  // namespace quadrille::runtime
