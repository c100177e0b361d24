#pragma once

#include "ports/pending_message.hpp"
#include "ports/timers.hpp"

/// Timers that are due, withdrawals and the retries of commands are pending messages. They have the envelope of an
/// event, so that the operator tools can show them.
namespace quadrille {

/// Their consumer name. Like the table of timers, it does not name the database's participant. Stored.
inline constexpr const char* timer_queue = "/timers";

/// The message is due when the timer is, and is in no stream.
[[nodiscard]] WaitingMessage pending_timer(const Deadline& timer, PendingKind kind, TimePoint now);
/// The timer that pending_timer() was given.
[[nodiscard]] Deadline timer_in(const WaitingMessage& message);

}  // namespace quadrille
