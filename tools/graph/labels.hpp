#pragma once

#include "graph/layout.hpp"

namespace quadrille::graph {

/// Moves labels along their edges if they overlap something or could be read as belonging to another edge. Graphviz
/// leaves such labels between clusters and on edges that run upwards. Does nothing for very large drawings.
void adjust_labels(Layout& layout);

/// Puts each label on its own edge, where the other edges and labels leave most room. It suits short labels.
void place_labels_on_edges(Layout& layout);

}  // namespace quadrille::graph
