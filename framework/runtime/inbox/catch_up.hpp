#pragma once

#include "core/clock.hpp"
#include "ports/broker.hpp"
#include "runtime/engine/backlog_mark.hpp"

#include <functional>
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
  /// `has_postponed` tells whether a step still waits because of BacklogMark::call_wait().
  CatchUp(Broker& broker, const Clock& clock, BacklogMark& mark, std::function<bool()> has_postponed)
      : broker_(broker), clock_(clock), mark_(mark), has_postponed_(std::move(has_postponed)) {}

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
  const std::function<bool()> has_postponed_;
  bool is_in_round_ = false;
  struct Goal {
    std::uint64_t end = 0;
    std::uint64_t delivered = 0;
  };
  std::map<std::string, Goal> goals_;  ///< of the consumers that have not reached theirs
  TimePoint began_{};
  std::chrono::steady_clock::time_point moved_at_{};
};

}  // namespace quadrille::runtime
