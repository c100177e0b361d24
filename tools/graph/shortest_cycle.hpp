#pragma once

#include "graph/drawing.hpp"

namespace quadrille::graph {

/// Only the nodes and edges of one shortest cycle through at least two nodes. Empty if there is none.
[[nodiscard]] Drawing shortest_cycle(const Drawing& drawing);

}  // namespace quadrille::graph
