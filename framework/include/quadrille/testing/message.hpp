#pragma once

#include <google/protobuf/text_format.h>

#include <stdexcept>
#include <string>

namespace quadrille::testing {

/// Builds an event or command from Protobuf text format: `message<OrderPlaced>("item: 'book' cents: 300")`.
/// Throws std::invalid_argument for invalid text; Protobuf logs the position and the cause.
template <class Message>
[[nodiscard]] Message message(const std::string& text) {
  Message parsed;
  if (!google::protobuf::TextFormat::ParseFromString(text, &parsed))
    throw std::invalid_argument("not a valid " + std::string(parsed.GetTypeName()) +
                                " in Protobuf text format: " + text);
  return parsed;
}

}  // namespace quadrille::testing
