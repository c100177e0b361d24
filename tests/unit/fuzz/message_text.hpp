#pragma once

#include "ports/broker.hpp"

#include <string>
#include <string_view>

namespace quadrille::fuzz {

/// A message as people can write it: the subject, a line for each header, an empty line, the payload.
inline Message message_from(std::string_view text) {
  const auto line = [&] {
    const auto end = text.find('\n');
    const auto taken = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    return taken;
  };
  Message message{std::string(line()), {}, {}};
  for (auto header = line(); !header.empty(); header = line()) {
    const auto colon = header.find(": ");
    if (colon != std::string_view::npos)
      message.headers[std::string(header.substr(0, colon))] = header.substr(colon + 2);
  }
  message.payload = text;
  return message;
}

}  // namespace quadrille::fuzz
