#pragma once

#include <map>
#include <string>

namespace quadrille {

/// What is on the wire: names and values as any client of the broker sees them.
struct Message {
  std::string subject;
  std::map<std::string, std::string> headers;
  std::string payload;

  bool operator==(const Message&) const = default;
};

}  // namespace quadrille
