#pragma once

#include "graph/layout.hpp"

namespace quadrille::graph {

/// Puts each label on its own edge, where the other edges and labels leave most room. It suits short labels.
void place_labels_on_edges(Layout& layout);

}  // namespace quadrille::graph
