#pragma once

#include "graph/layout.hpp"

namespace quadrille::graph {

/// Puts the nodes on two facing arcs and runs the edges between them, without message names. It serves drawings that
/// are too dense for Graphviz.
[[nodiscard]] Layout lay_out_ring(const Drawing& drawing);

}  // namespace quadrille::graph
