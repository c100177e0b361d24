#include "core/utf8.hpp"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cstddef>

namespace quadrille {
namespace {

/// Length of the character at the start of `bytes`; 0 for NUL and for bytes that are not UTF-8.
std::size_t sequence_length(std::string_view bytes) {
  namespace utf = boost::locale::utf;
  const char* next = bytes.data();
  const auto character = utf::utf_traits<char>::decode(next, bytes.data() + bytes.size());
  const bool is_valid = character != 0 && character != utf::illegal && character != utf::incomplete;
  return is_valid ? static_cast<std::size_t>(next - bytes.data()) : 0;
}

}  // namespace

bool is_text(std::string_view bytes) {
  const auto is_ascii = [](unsigned char byte) { return byte > 0 && byte < 0x80; };
  bytes = {std::ranges::find_if_not(bytes, is_ascii), bytes.end()};
  while (!bytes.empty()) {
    const auto length = sequence_length(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

std::string to_text(std::string_view bytes) {
  if (is_text(bytes)) return std::string(bytes);
  std::string text;
  while (!bytes.empty()) {
    const auto length = sequence_length(bytes);
    text += length == 0 ? std::string_view("?") : bytes.substr(0, length);
    bytes.remove_prefix(length == 0 ? 1 : length);
  }
  return text;
}

}  // namespace quadrille
