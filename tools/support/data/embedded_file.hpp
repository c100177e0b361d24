#pragma once

#include <string_view>

namespace quadrille::data {

/// A source file as it was when this program was built.
struct EmbeddedFile {
  std::string_view name;  ///< Without its folder.
  std::string_view bytes;
};

}  // namespace quadrille::data
