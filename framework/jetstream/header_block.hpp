#pragma once

#include <map>
#include <sstream>
#include <string>

namespace quadrille::jetstream {

/// The headers of a stored message. Empty values are left out, and a repeated name keeps its first value.
[[nodiscard]] inline std::map<std::string, std::string> parse_header_block(const std::string& block) {
  std::map<std::string, std::string> headers;
  std::istringstream lines(block);
  for (std::string line; std::getline(lines, line);) {
    const auto colon = line.find(':');
    const auto first = colon == std::string::npos ? colon : line.find_first_not_of(" \t\r", colon + 1);
    if (first != std::string::npos)
      headers.emplace(line.substr(0, colon), line.substr(first, line.find_last_not_of(" \t\r") + 1 - first));
  }
  return headers;
}

}  // namespace quadrille::jetstream
