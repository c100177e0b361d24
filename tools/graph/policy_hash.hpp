#pragma once

#include "core/base64.hpp"
#include "core/hex.hpp"
#include "core/sha256.hpp"

#include <string>

namespace quadrille::graph {

/// Allows one inline element in a content security policy.
inline std::string policy_hash(const std::string& content) {
  return "'sha256-" + to_base64(hex_decode(sha256(content)).value_or("")) + "'";
}

}  // namespace quadrille::graph
