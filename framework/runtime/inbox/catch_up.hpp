#pragma once

#include "core/clock.hpp"
#include "ports/broker.hpp"
#include "ports/store.hpp"
#include "runtime/engine/backlog_mark.hpp"

#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// A timer waits this long without progress, so that a hanging step cannot hold up all timers. The broker has
/// redelivered the messages of a dead instance by then.
inline constexpr std::chrono::seconds catch_up_patience{45};

/// Finds out up to which time a participant has the broker's messages. A round notes the end of the broker's stream,
/// and lasts until the consumers have reached it, so new traffic cannot prolong it.
class CatchUp {
 public:
  /// Of the messages that the broker held at each of these times:
  struct Progress {
    TimePoint handled{};   ///< all are acknowledged
    TimePoint received{};  ///< all are delivered, and those of this instance's partitions are in its engine
  };

  struct Consumers {
    std::vector<std::string> events;   ///< of all partitions
    std::vector<std::string> imports;  ///< on the streams of external services
    /// Those of the imports that fail. If the broker does not know one, its stream is missing, and holds no message.
    std::vector<std::string> failing{};
  };

  /// Everything outlives this object.
  CatchUp(Broker& broker, Store& store, const Clock& clock, BacklogMark& mark)
      : broker_(broker), store_(store), clock_(clock), mark_(mark) {}

  /// Asks the broker while `wanted` is not handled, and after an absence or a change of partitions. Called by one
  /// thread. Throws what the broker and the store throw.
  [[nodiscard]] Progress step(const Consumers& consumers, TimePoint wanted);
  /// This instance has not read the broker until now. Thread-safe.
  void note_absence();
  /// This instance reads these consumers from now on. Thread-safe.
  void note_own(const std::vector<std::string>& consumers);
  /// `sequences`: the newest message of each consumer that the engine has now. Thread-safe.
  void note_submitted(const std::map<std::string, std::uint64_t>& sequences);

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
  using HasReached = std::function<bool(const ConsumerProgress&, std::uint64_t end)>;

  /// Does nothing if the round is open and has begun at `earliest` or later.
  void open(Round& round, const std::vector<std::string>& consumers, TimePoint began, TimePoint earliest) const;
  /// An external message becomes an event in the outbox, and reaches its steps once that is published.
  void follow_imports(const Consumers& consumers, TimePoint earliest);
  void follow(Round& round, std::span<const ConsumerProgress> consumers, const HasReached& has_reached);
  [[nodiscard]] bool is_overdue(const Round& round) const;

  Broker& broker_;
  Store& store_;
  const Clock& clock_;
  BacklogMark& mark_;
  Round importing_;
  TimePoint imports_acknowledged_at_{};  ///< in that round
  TimePoint imported_{};                 ///< the external messages of this time are in the stream of events
  Round handling_;
  Round receiving_;
  Progress progress_;
  std::mutex mutex_;
  std::map<std::string, std::uint64_t> submitted_;  ///< by own consumer
  /// Messages that were delivered before this time may have gone to a dead instance or a lost connection.
  TimePoint interrupted_at_ = clock_.now();
};

}  // namespace quadrille::runtime
