#include "core/hex.hpp"

#include <boost/algorithm/hex.hpp>

namespace quadrille {

std::string hex_encode(std::string_view bytes) {
  std::string digits(2 * bytes.size(), '\0');
  boost::algorithm::hex_lower(bytes.begin(), bytes.end(), digits.data());
  return digits;
}

std::optional<std::string> hex_decode(std::string_view digits) try {
  std::string bytes(digits.size() / 2, '\0');
  boost::algorithm::unhex(digits.begin(), digits.end(), bytes.data());
  return bytes;
} catch (const boost::algorithm::hex_decode_error&) {
  return std::nullopt;
}

}  // namespace quadrille
