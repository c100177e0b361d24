#pragma once

#include "core/event.hpp"
#include "quadrille/v1/supervision_events.pb.h"

#include <optional>

/// What `quadrille erase` leaves in a saga's events. Stored: never rename.
namespace quadrille::runtime {

inline constexpr const char* erased_text = "(erased)";
/// The name of the action starts with this. The person's reference follows, as FIELD=VALUE.
inline constexpr std::string_view erase_action = "erase:";

/// The reference if the event records an erasure.
[[nodiscard]] inline std::optional<std::string> erased_reference(const Event& event) {
  v1::ActTaken action;
  if (event.type != action.GetTypeName() || !action.ParseFromString(event.payload) ||
      !action.act().starts_with(erase_action))
    return std::nullopt;
  auto reference = action.act().substr(erase_action.size());
  const auto separator = reference.find('=');
  if (separator == 0 || separator >= reference.size() - 1 || reference.empty()) return std::nullopt;
  return reference;
}

/// The payload of a supervision event without its error or its operator's reason, which may hold a value in any
/// spelling. Empty if nothing is left to erase.
[[nodiscard]] inline std::optional<std::string> without_free_text(const Event& event) {
  const auto erase = [&](auto message, auto text_in) -> std::optional<std::string> {
    if (event.type != message.GetTypeName() || !message.ParseFromString(event.payload)) return std::nullopt;
    auto& text = *(message.*text_in)();
    if (text.empty() || text == erased_text) return std::nullopt;
    text = erased_text;
    return message.SerializeAsString();
  };
  if (auto payload = erase(v1::StepStuck(), &v1::StepStuck::mutable_last_error)) return payload;
  if (auto payload = erase(v1::StepResumed(), &v1::StepResumed::mutable_because)) return payload;
  return erased_reference(event) ? std::nullopt : erase(v1::ActTaken(), &v1::ActTaken::mutable_why);
}

}  // namespace quadrille::runtime
