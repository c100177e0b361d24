#include "graph/layout.hpp"

#include "graph/graphviz.hpp"
#include "graph/layered_graph.hpp"
#include "graph/ring_layout.hpp"
#include "graph/tree_layout.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace quadrille::graph {
namespace {

/// Graphviz needs many seconds for denser graphs, and their layers cannot be read. An overview changes to a ring
/// sooner, because it has no message names to lose.
bool suits_layers(const Drawing& drawing) {
  const auto edges = std::ssize(drawing.edges) - std::ranges::count_if(drawing.edges, is_loose);
  const auto nodes = std::ssize(drawing.nodes) - std::ranges::count_if(drawing.nodes, is_loose_end);
  return edges <= 250 && edges <= nodes + (is_overview(drawing) ? 40 : 110) && std::cmp_less_equal(nodes, most_nodes);
}

}  // namespace

std::vector<Layout> lay_out_all(std::span<const Drawing> drawings) {
  std::vector<Layout> layouts(drawings.size());
  std::vector<std::size_t> pending;
  for (std::size_t i = 0; i < drawings.size(); ++i) {
    const auto& drawing = drawings[i];
    if (drawing.nodes.empty()) continue;
    if (drawing.tree)
      layouts[i] = lay_out_tree(drawing, *drawing.tree);
    else if (drawing.nodes.size() > most_nodes && !shows_services(drawing))
      throw std::runtime_error(
          "the drawing has " + std::to_string(drawing.nodes.size()) + " nodes, and the limit is " +
          std::to_string(most_nodes) +
          "; draw one saga (--view saga:NAME), a part of it (--view event:NAME) or --view overview");
    else if (suits_layers(drawing))
      pending.push_back(i);
    else
      layouts[i] = lay_out_ring(drawing);
  }
  std::vector<LayeredGraph> graphs;
  std::vector<std::string> sources;
  std::vector<std::size_t> first_source;
  for (const auto i : pending) {
    first_source.push_back(sources.size());
    for (auto& source : graphs.emplace_back(drawings[i]).sources()) sources.push_back(std::move(source));
  }
  const auto results = run_graphviz(sources, drawings.size() == 1);
  for (std::size_t k = 0; k < pending.size(); ++k)
    layouts[pending[k]] = graphs[k].best_layout(std::span(results).subspan(first_source[k]));
  return layouts;
}

Layout lay_out(const Drawing& drawing) { return std::move(lay_out_all({&drawing, 1}).front()); }

}  // namespace quadrille::graph
