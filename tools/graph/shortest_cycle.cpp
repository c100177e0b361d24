#include "graph/shortest_cycle.hpp"

#include "graph/layout_input.hpp"

#include <algorithm>
#include <set>

namespace quadrille::graph {
namespace {

/// The nodes of a shortest cycle from `start`, by breadth-first search. Empty if there is none.
std::vector<std::size_t> cycle_from(const std::vector<std::set<std::size_t>>& next, std::size_t start) {
  const auto unseen = next.size();
  std::vector<std::size_t> parent(next.size(), unseen);
  std::vector<std::size_t> open{start};
  for (std::size_t i = 0; i < open.size() && parent[start] == unseen; ++i)
    for (const auto node : next[open[i]])
      if (parent[node] == unseen) {
        parent[node] = open[i];
        open.push_back(node);
      }
  if (parent[start] == unseen) return {};
  std::vector<std::size_t> cycle{parent[start]};
  while (cycle.back() != start) cycle.push_back(parent[cycle.back()]);
  std::ranges::reverse(cycle);
  return cycle;
}

}  // namespace

Drawing shortest_cycle(const Drawing& drawing) {
  const auto ends = edge_ends(drawing);
  std::vector<std::set<std::size_t>> next(drawing.nodes.size());
  for (const auto& [from, to] : ends)
    if (from != to) next[from].insert(to);
  std::vector<std::size_t> best;
  for (std::size_t start = 0; start < next.size() && best.size() != 2; ++start)
    if (auto cycle = cycle_from(next, start); !cycle.empty() && (best.empty() || cycle.size() < best.size()))
      best = std::move(cycle);
  Drawing result{drawing.title, {}, {}};
  for (std::size_t i = 0; i < best.size(); ++i) {
    result.nodes.push_back(drawing.nodes[best[i]]);
    for (std::size_t edge = 0; edge < ends.size(); ++edge)
      if (ends[edge].first == best[i] && ends[edge].second == best[(i + 1) % best.size()])
        result.edges.push_back(drawing.edges[edge]);
  }
  return result;
}

}  // namespace quadrille::graph
