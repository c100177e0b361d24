#pragma once

#include "core/strict_json.hpp"
#include "core/text_file.hpp"

#include <stdexcept>
#include <string>

namespace quadrille::tool {

/// The fields that an operator has written into a file, as strict JSON. Throws std::runtime_error.
inline std::string read_payload_file(const std::string& file) {
  constexpr std::size_t max_mib = 4;
  auto text = read_text_file(file, max_mib);
  try {
    static_cast<void>(parse_strict_json(text));
  } catch (const JsonError& error) {
    throw std::runtime_error(file + ": " + error.what());
  }
  return text;
}

}  // namespace quadrille::tool
