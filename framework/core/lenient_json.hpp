#pragma once

#include <string>
#include <string_view>

namespace quadrille {

/// Rewrites as RFC 8259 JSON what release 0.1.0 also accepted and has one meaning: trailing commas, keys without
/// quotes, single quotes, control characters and escaped punctuation in strings, and numbers such as `1.` and `-.5`.
/// Valid JSON stays as it is. Other errors remain for parse_strict_json() to report.
[[nodiscard]] std::string normalize_json(std::string_view text);

}  // namespace quadrille
