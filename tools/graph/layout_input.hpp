#pragma once

#include "graph/layout.hpp"

namespace quadrille::graph {

/// What stands beside an edge. With `none`, an overview keeps bare numbers unless it is too dense.
enum class Labels { names, none };

/// Whether the drawing shows services or groups, as opposed to steps.
[[nodiscard]] bool shows_services(const Drawing& drawing);

/// Whether the drawing shows groups, and the number of messages on each edge.
[[nodiscard]] bool is_overview(const Drawing& drawing);

/// A layout with texts and sizes, but without positions.
[[nodiscard]] Layout measure(const Drawing& drawing, Labels labels);

/// Adds a swimlane for each participant, and drops the participant from the titles of its steps.
void assign_lanes(const Drawing& drawing, Layout& sizes);

/// The indexes of the two nodes of each edge. Adjacent nodes that share an id take its edges in turn.
using EdgeEnds = std::vector<std::pair<std::size_t, std::size_t>>;
[[nodiscard]] EdgeEnds edge_ends(const Drawing& drawing);

/// The DOT graph from which Graphviz computes positions. It holds sizes and no text, so neither fonts nor names can
/// affect it. Nodes, edges and swimlanes have the ids n0, e0, l0 and so on.
[[nodiscard]] std::string layout_source(const Drawing& drawing, const Layout& sizes);

}  // namespace quadrille::graph
