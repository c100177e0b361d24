#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quadrille {

/// Two lower-case digits for each byte.
[[nodiscard]] std::string hex_encode(std::string_view bytes);

/// Empty unless the text consists of pairs of hexadecimal digits.
[[nodiscard]] std::optional<std::string> hex_decode(std::string_view digits);

}  // namespace quadrille
