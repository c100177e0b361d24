#pragma once

#include "core/backoff.hpp"
#include "ports/store.hpp"
#include "runtime/steps/failure.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace quadrille::runtime {

/// When a failed message is handled again, and when it is parked instead.
struct RetryPolicy {
  std::uint32_t max_attempts = 12;
  Backoff backoff;  ///< exponential, jitter, ceiling one hour
  /// How long a message waits for older versions of its stream. Longer than the broker's ack wait: what a dead instance
  /// held comes again only then.
  std::chrono::milliseconds gap_wait{60'000};
  /// Work that waits this long for another version of the participant is stuck.
  static constexpr std::chrono::minutes version_patience{5};
  /// Until then and afterwards, it is offered to the instances at least this often.
  static constexpr std::chrono::milliseconds version_interval{30'000};
  /// A step that postpones itself beyond this is stuck, so that an operator sees it and can retry or discard it.
  static constexpr std::chrono::minutes postponement_patience{60};

  /// Notes one more failure. `never_give_up`: a compensation; only a person may end it, by mending what fails. True
  /// when the message is stuck by this failure: parked, or out of patience as a compensation or as work for another
  /// version.
  [[nodiscard]] bool note_failure(WaitingMessage& message, const Failure& failure, bool never_give_up,
                                  TimePoint now) const {
    const bool left = failure.kind == Failure::Kind::left;
    const bool begins = message.attempts == 0 || (left && message.waits_for != failure.waits_for);
    if (begins && !message.stuck) message.first_failed_at = now;
    const bool waits = failure.kind == Failure::Kind::waiting;
    // An operator's retry, which has set the count to 0, is still to come after a wait for another step.
    const bool keeps_count =
        message.attempts > 0 || (waits && !failure.is_postponed() && message.stuck && !message.is_kept());
    const bool has_waited = message.reason_class == ReasonClass::overload && message.waits_for != WaitsFor::retry;
    if ((!waits && !left) || !keeps_count) ++message.attempts;
    message.reason = failure.reason;
    message.reason_class = failure.reason_class;
    message.step = failure.step;
    message.waits_for = failure.waits_for;
    message.awaited = failure.awaited;
    message.needs_settlement = failure.needs_settlement;
    if (waits) {
      message.state = Waiting::retry;
      message.due_at = now + failure.delay;
      return failure.is_postponed() && message.due_at > message.first_failed_at + postponement_patience &&
             !std::exchange(message.stuck, true);
    }
    if (left) {
      const auto waited = std::chrono::duration_cast<std::chrono::milliseconds>(now - message.first_failed_at);
      message.state = Waiting::retry;
      message.due_at = now + std::min(backoff.first + waited / 4, version_interval);
      return waited >= version_patience && !std::exchange(message.stuck, true);
    }
    const bool told = message.stuck;  // and again after a person has had it tried, which counts anew
    const bool out_of_patience = failure.hopeless()
                                     ? !told || message.attempts == 1 || has_waited
                                     : message.attempts == max_attempts || (message.attempts > max_attempts && !told);
    const bool give_up = failure.kind == Failure::Kind::crashed ||
                         (!never_give_up && (failure.hopeless() || message.attempts >= max_attempts));
    message.state = give_up ? Waiting::parked : Waiting::retry;
    message.due_at = now + std::max(backoff.delay(message.attempts), failure.delay);
    const bool stuck_now = give_up || (never_give_up && out_of_patience);
    message.stuck = message.stuck || stuck_now;
    return stuck_now;
  }
};

}  // namespace quadrille::runtime
