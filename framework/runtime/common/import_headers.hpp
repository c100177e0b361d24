#pragma once

#include "ports/broker.hpp"

namespace quadrille::runtime {

/// Marks a message of an external service. The value identifies it if the message has no id of its own.
inline constexpr const char* import_header = "Quadrille-Import";
/// What is known about such a message after its import has failed.
inline constexpr const char* import_key_header = "Quadrille-Import-Key";
inline constexpr const char* import_saga_header = "Quadrille-Import-Saga";

[[nodiscard]] inline bool is_import(const Message& message) {
  return message.headers.contains(import_header) && !message.subject.starts_with("evt.");
}

[[nodiscard]] inline std::string import_label(const Message& message, const char* header) {
  const auto found = message.headers.find(header);
  return found == message.headers.end() ? "" : found->second;
}

}  // namespace quadrille::runtime
