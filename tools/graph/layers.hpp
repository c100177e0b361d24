#pragma once

#include "graph/layout_input.hpp"

namespace quadrille::graph {

/// One way to arrange a drawing in layers.
struct Arrangement {
  bool sideways = false;  ///< from left to right, instead of from top to bottom
  /// With 0, as many edges as possible run one way. Otherwise each node comes as early as it can, and the flow turns
  /// round after this many layers.
  int max_layers = 0;
};

/// Nodes and edges that are laid out together.
struct Part {
  std::vector<std::size_t> nodes;
  std::vector<std::size_t> edges;
};

/// Whether the drawing's own rows decide its layers.
[[nodiscard]] bool has_rows(const Drawing& drawing);

/// The parts that no line connects. Rows and swimlanes hold all nodes together, and a frame its own.
[[nodiscard]] std::vector<Part> parts_of(const Drawing& drawing, const Layout& sizes, const EdgeEnds& ends);

/// A layer for each node. It only decides which way each line runs; Graphviz chooses the final layers.
[[nodiscard]] std::vector<int> layers_of(const Drawing& drawing, const Layout& sizes, const EdgeEnds& ends,
                                         int max_layers);

}  // namespace quadrille::graph
