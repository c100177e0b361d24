#pragma once

#include "graph/layout.hpp"
#include "graph/markup.hpp"

namespace quadrille::graph {

/// The style sheet of our drawings, for elements inside one of class "drawing": light, and dark where the reader
/// prefers it.
[[nodiscard]] const char* svg_style();

/// The drawing's SVG as a list of pieces. Those that are new are added to `pieces`.
[[nodiscard]] std::vector<PlacedPiece> paint(const Drawing& drawing, const Layout& layout, Style style, Pieces& pieces);

}  // namespace quadrille::graph
