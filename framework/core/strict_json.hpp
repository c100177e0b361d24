#pragma once

#include <nlohmann/json_fwd.hpp>

#include <stdexcept>
#include <string_view>

namespace quadrille {

/// Invalid JSON input. The message is written for the author of that input.
struct JsonError final : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Parses RFC 8259 JSON in UTF-8, with or without a byte order mark. Throws JsonError for a syntax error, a duplicate
/// key, more than 100 levels or more than 1,000,000 values.
[[nodiscard]] nlohmann::json parse_strict_json(std::string_view text);

}  // namespace quadrille
