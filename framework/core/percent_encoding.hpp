#pragma once

#include <string>
#include <string_view>

namespace quadrille {

/// The printable characters that RFC 3986 does not call unreserved, and those of them that a whole path must not have.
inline constexpr std::string_view reserved_in_url = "/!\"#$&'()*+,:;<=>?@[\\]^`{|}";
inline constexpr std::string_view reserved_in_path = reserved_in_url.substr(1);

/// Writes as %XX the percent sign, the characters in `reserved` and every byte outside 0x21 to 0x7E.
[[nodiscard]] std::string percent_encode(std::string_view text, std::string_view reserved = reserved_in_url);

/// A percent sign that is not followed by two hexadecimal digits stands for itself.
[[nodiscard]] std::string percent_decode(std::string_view text);

/// Whether the text has such a percent sign. Some formats forbid it.
[[nodiscard]] bool has_stray_percent(std::string_view text);

}  // namespace quadrille
