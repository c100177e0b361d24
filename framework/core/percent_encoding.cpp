#include "core/percent_encoding.hpp"

#include <charconv>

namespace quadrille {

std::string percent_encode(std::string_view text, std::string_view reserved) {
  constexpr std::string_view hex = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte > 0x20 && byte < 0x7f && c != '%' && reserved.find(c) == std::string_view::npos)
      encoded += c;
    else
      encoded += {'%', hex[byte >> 4U], hex[byte & 15U]};
  }
  return encoded;
}

std::optional<std::string> percent_decode(std::string_view text) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<unsigned char>(text[at]);
    if (byte == '%') {
      const auto* hex = text.data() + at + 1;
      at += 2;
      if (at >= text.size() || std::from_chars(hex, hex + 2, byte, 16).ptr != hex + 2) return std::nullopt;
    }
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

}  // namespace quadrille
