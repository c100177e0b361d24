#pragma once

#include "diagrams/graph/layout.hpp"

namespace quadrille::graph {

/// A layout with texts, sizes and swimlanes, but without positions.
[[nodiscard]] Layout measure(const Drawing& drawing);

/// The DOT graph from which Graphviz computes positions. It holds sizes and no text, so neither fonts nor names can
/// affect it. Nodes, edges and swimlanes have the ids n0, e0, l0 and so on.
[[nodiscard]] std::string layout_source(const Drawing& drawing, const Layout& sizes);

}  // namespace quadrille::graph
