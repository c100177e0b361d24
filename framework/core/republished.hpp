#pragma once

#include "core/envelope.hpp"
#include "core/time_text.hpp"

namespace quadrille {

/// Marks an event that was published again because the broker had lost it.
inline constexpr const char* republished_header = "Quadrille-Republished";

/// True for a republished event from before a subscriber's start (ConsumerProgress::since). The subscriber did not
/// receive it the first time, and must not handle it now.
[[nodiscard]] inline bool republished_from_before(const Message& message, const std::string& since) {
  if (!message.headers.contains(republished_header)) return false;
  const auto start = from_rfc3339(since);
  const auto recorded = from_rfc3339(decoded_header(message, "ce-time"));
  return start && recorded && *recorded < *start;
}

}  // namespace quadrille
