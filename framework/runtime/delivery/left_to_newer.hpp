#pragma once

#include "core/store.hpp"

#include <chrono>
#include <string>

namespace quadrille::runtime {

/// A message to which only a newer version of the participant reacts: it waits for an instance of that one, and holds
/// back nobody else. Those take it at once; in the order of what is due it is the last, so that nobody goes through
/// many of them again and again.
[[nodiscard]] inline WaitingMessage left_to_newer(WaitingMessage message, const std::string& event_type,
                                                  TimePoint now) {
  constexpr std::chrono::days never{36'500};
  message.left_type = event_type;
  message.state = Waiting::retry;
  message.reason = "waits for a newer version of this participant, which has a step for event type " + event_type;
  message.reason_class = ReasonClass::contract;
  message.attempts = 0;
  message.due_at = now + never;
  return message;
}

}  // namespace quadrille::runtime
