#pragma once

#include "core/clock.hpp"
#include "core/store.hpp"
#include "runtime/delivery/beginning.hpp"
#include "runtime/outbox/relay.hpp"
#include "runtime/steps/event_handler.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/retry_policy.hpp"
#include "runtime/steps/supervision.hpp"
#include "runtime/steps/unit_of_work.hpp"
#include "telemetry/log.hpp"
#include "telemetry/metrics.hpp"

#include <string>

namespace quadrille::runtime {

/// Handles what waits once its time has come, each message in a transaction of its own, each stream in order.
class WaitingRoom {
 public:
  WaitingRoom(const Part& part, Store& store, Beginning& beginning, const EventHandler& handler,
              const RetryPolicy& retry, Relay& relay, const Clock& clock, const telemetry::Log& log,
              const telemetry::Metrics& metrics, Limits limits)
      : part_(part),
        store_(store),
        beginning_(beginning),
        handler_(handler),
        retry_(retry),
        relay_(relay),
        clock_(clock),
        log_(log),
        metrics_(metrics),
        limits_(limits) {}

  /// Handles the next message that is due; false when there is none. Throws what the store throws.
  bool handle_next();

 private:
  /// False where it is left to a newer version of the participant.
  [[nodiscard]] bool handle(Transaction& transaction, const WaitingMessage& message, UnitOfWork& unit);
  /// The same of a message that its stream has passed, or that has none: a program built later may know what it is.
  [[nodiscard]] bool handle_alone(const WaitingMessage& message, UnitOfWork& unit);
  /// Of a message whose stream has not come to the version before it.
  void wait_for_older(const WaitingMessage& message, bool may_begin);
  void put_off(const WaitingMessage& message, TimePoint due_at);
  void note_failure(const WaitingMessage& message, Failure failure);
  [[nodiscard]] Speaker speaker() const { return {part_.name(), part_.fingerprint()}; }

  const Part& part_;
  Store& store_;
  Beginning& beginning_;
  const EventHandler& handler_;
  const RetryPolicy& retry_;
  Relay& relay_;
  const Clock& clock_;
  const telemetry::Log& log_;
  const telemetry::Metrics& metrics_;
  Limits limits_;
  std::string begins_with_;  ///< the message with which its stream begins here
};

}  // namespace quadrille::runtime
