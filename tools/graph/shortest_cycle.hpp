#pragma once

#include "graph/drawing.hpp"

namespace quadrille::graph {

/// Only the nodes and edges of one shortest cycle through at least two nodes. Empty if there is none.
[[nodiscard]] Drawing shortest_cycle(const Drawing& drawing);

/// For each edge that lies on a cycle, a shortest cycle through it, as the ids of its nodes. Each is listed once, and
/// the shortest come first.
[[nodiscard]] std::vector<std::vector<std::string>> short_cycles(const Drawing& drawing);

/// Only the nodes of the cycle, and the edges from each to the next.
[[nodiscard]] Drawing only_cycle(const Drawing& drawing, const std::vector<std::string>& cycle);

}  // namespace quadrille::graph
