#pragma once

#include "core/envelope.hpp"
#include "core/time_text.hpp"
#include "ports/store.hpp"
#include "quadrille/error.hpp"

namespace quadrille::runtime {

/// True for an event older than a week that the participant has handled. Retention may have removed its stream's
/// version, and a step with an outside call would then run before the message is claimed. Throws what the store throws.
[[nodiscard]] inline bool is_late_duplicate(Store& store, const std::string& participant, const Message& message,
                                            TimePoint now) {
  const auto recorded = from_rfc3339(decoded_header(message, "ce-time"));
  if (!recorded || *recorded > now - std::chrono::days(7)) return false;
  try {
    const Inbox::Key key{to_event(message).id, *recorded};
    return !store.begin()->inbox().claim(participant, std::span(&key, 1)).front();  // not committed
  } catch (const Error& error) {
    if (error.disposition() != Disposition::park) throw;
    return false;  // its job parks it
  }
}

}  // namespace quadrille::runtime
