#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quadrille {

/// Writes as %XX the percent sign, the characters in `reserved` and every byte outside 0x21 to 0x7E.
[[nodiscard]] std::string percent_encode(std::string_view text, std::string_view reserved);

/// Empty if a percent sign is not followed by two hexadecimal digits.
[[nodiscard]] std::optional<std::string> percent_decode(std::string_view text);

}  // namespace quadrille
