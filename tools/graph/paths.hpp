#pragma once

#include "graph/drawing.hpp"

#include <set>

namespace quadrille::graph {

/// The indexes of the edges on a shortest path from the first node to COMPLETED, without failures and timeouts.
[[nodiscard]] std::set<std::size_t> main_path(const Drawing& drawing);

/// The main path, and the branches that its joins wait for.
[[nodiscard]] std::set<std::size_t> happy_path(const Drawing& drawing);

struct Presentation {
  bool swimlanes = false;
  bool hide_failures = false;
  bool hide_timeouts = false;

  [[nodiscard]] bool hides(const Edge& edge) const {
    return (hide_failures && edge.line == Line::failure) || (hide_timeouts && edge.line == Line::timer);
  }
};

/// Hiding a kind of edge also removes the nodes that can only be reached through it.
[[nodiscard]] Drawing present(Drawing drawing, const Presentation& presentation);

}  // namespace quadrille::graph
