#include "core/key.hpp"

#include "core/sha256.hpp"
#include "core/utf8.hpp"

#include <algorithm>

namespace quadrille {

bool is_key(std::string_view text) {
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  return !text.empty() && text.front() != ' ' && text.back() != ' ' && is_text(text) &&
         std::ranges::none_of(text, is_control);
}

std::string index_key(std::string_view key) {
  constexpr std::size_t max_bytes = 1000;
  return is_key(key) && key.size() <= max_bytes ? std::string(key) : sha256(key);
}

}  // namespace quadrille
