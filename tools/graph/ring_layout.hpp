#pragma once

#include "graph/layout.hpp"

namespace quadrille::graph {

/// Puts the nodes on two facing arcs and runs the edges between them, without labels. The result is at most
/// `screen_width` wide, however dense the drawing is.
[[nodiscard]] Layout lay_out_ring(const Drawing& drawing);

}  // namespace quadrille::graph
