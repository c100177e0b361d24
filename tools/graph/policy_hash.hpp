#pragma once

#include "core/base64.hpp"
#include "core/sha256.hpp"

#include <string>

namespace quadrille::graph {

/// Allows one inline element in a content security policy.
inline std::string policy_hash(const std::string& content) {
  const auto digits = sha256(content);
  std::string bytes;
  for (std::size_t i = 0; i < digits.size(); i += 2)
    bytes += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
  return "'sha256-" + to_base64(bytes) + "'";
}

}  // namespace quadrille::graph
