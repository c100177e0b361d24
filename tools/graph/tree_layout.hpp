#pragma once

#include "graph/layout.hpp"

namespace quadrille::graph {

/// Lays out a tree from left to right, without crossings. It takes linear time and needs no Graphviz, so a report can
/// hold thousands of trees.
[[nodiscard]] Layout lay_out_tree(const Drawing& drawing, const std::vector<Branch>& branches);

}  // namespace quadrille::graph
