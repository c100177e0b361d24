#pragma once

#include "core/clock.hpp"
#include "ports/broker.hpp"
#include "runtime/engine/backlog_mark.hpp"

#include <map>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// Moves a BacklogMark. A round notes the end of the broker's stream, and lasts until all instances of the participant
/// have acknowledged the messages before it, so new traffic cannot prolong it. One begins at the start, after a
/// reconnect, and when deliveries lag.
class CatchUp {
 public:
  /// Everything outlives this object.
  CatchUp(Broker& broker, const Clock& clock, BacklogMark& mark) : broker_(broker), clock_(clock), mark_(mark) {}

  /// `consumers`: those of all partitions. Called by one thread. Throws what the broker throws.
  void step(const std::vector<std::string>& consumers);
  /// Thread-safe.
  void note_delivery(const Delivery& delivery);

 private:
  /// Forgets the consumers that have reached their end. False if none has moved.
  bool follow(const std::vector<ConsumerProgress>& consumers);

  Broker& broker_;
  const Clock& clock_;
  BacklogMark& mark_;
  struct Goal {
    std::uint64_t end = 0;
    std::uint64_t delivered = 0;
  };
  std::map<std::string, Goal> goals_;  ///< by consumer; empty between rounds
  TimePoint began_{};
  std::chrono::steady_clock::time_point moved_at_{};
};

}  // namespace quadrille::runtime
