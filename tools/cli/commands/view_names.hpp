#pragma once

#include <string>
#include <vector>

namespace quadrille::tool {

/// Something that --view can name.
struct ViewName {
  std::string name;                       ///< as messages list it
  std::vector<std::string> aliases = {};  ///< other spellings, which it may share with others
};

/// The places of those that are spelled like `typed`. Case matters only if some match exactly.
[[nodiscard]] std::vector<std::size_t> find_view_names(const std::vector<ViewName>& names, const std::string& typed);

/// The first few, in quotes.
[[nodiscard]] std::string list_view_names(const std::vector<ViewName>& names, const std::vector<std::size_t>& places);

/// The place of the only match. Otherwise throws std::runtime_error with the matches, or with `missing` and the nearest
/// names.
[[nodiscard]] std::size_t choose_view_name(const std::string& view, const std::vector<ViewName>& names,
                                           const std::string& typed, const std::string& missing);

}  // namespace quadrille::tool
