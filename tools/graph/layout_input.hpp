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

/// Adds a swimlane for each frame or participant, and drops the participant from the titles of its steps.
void assign_lanes(const Drawing& drawing, Layout& sizes);

/// The indexes of the two nodes of each edge.
using EdgeEnds = std::vector<std::pair<std::size_t, std::size_t>>;
[[nodiscard]] EdgeEnds edge_ends(const Drawing& drawing);

[[nodiscard]] bool is_loose_end(const Node& node);

/// Turns the edges from an unknown sender and to an unknown receiver into lists, or into counts if there are many.
/// Enlarges the boxes that hold them.
void list_loose_ends(const Drawing& drawing, const EdgeEnds& ends, Layout& sizes);

/// Moves those lists into their boxes, once the boxes have their places.
void place_loose_ends(const Drawing& drawing, const EdgeEnds& ends, Layout& layout);

}  // namespace quadrille::graph
