#pragma once

#include "graph/drawing.hpp"

#include <string_view>

namespace quadrille::graph {

/// At most `most` characters. An ellipsis replaces the middle, because names tend to differ at their ends.
[[nodiscard]] std::string abbreviated(std::string_view text, std::size_t most);

/// The title in short lines that are separated by line feeds.
[[nodiscard]] std::string wrapped(std::string_view title);

/// The wrapped title of each node. A very long one is abbreviated, unless it would then read like another.
[[nodiscard]] std::vector<std::string> shown_titles(const Drawing& drawing);

}  // namespace quadrille::graph
