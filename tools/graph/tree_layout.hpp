#pragma once

#include "graph/layout.hpp"

namespace quadrille::graph {

/// Lays out a tree without crossings: from left to right, or downwards if it is too wide for a screen and narrower
/// that way. It takes linear time and needs no Graphviz, so a report can hold thousands of trees.
[[nodiscard]] Layout lay_out_tree(const Drawing& drawing, const std::vector<Branch>& branches);

}  // namespace quadrille::graph
