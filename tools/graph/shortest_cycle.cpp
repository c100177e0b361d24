#include "graph/shortest_cycle.hpp"

#include "graph/layout_input.hpp"

#include <algorithm>
#include <set>

namespace quadrille::graph {
namespace {

using Successors = std::vector<std::set<std::size_t>>;

Successors successors(const Drawing& drawing) {
  Successors next(drawing.nodes.size());
  for (const auto& [from, to] : edge_ends(drawing))
    if (from != to) next[from].insert(to);
  return next;
}

/// For each edge that leads back to `start`, the nodes of a shortest cycle from there, by breadth-first search. It
/// stops at `most` cycles.
std::vector<std::vector<std::size_t>> cycles_from(const Successors& next, std::size_t start, std::size_t most) {
  const auto unseen = next.size();
  std::vector<std::size_t> parent(next.size(), unseen);
  std::vector<std::size_t> open{start};
  std::vector<std::vector<std::size_t>> cycles;
  for (std::size_t i = 0; i < open.size() && cycles.size() < most; ++i)
    for (const auto node : next[open[i]])
      if (node == start) {
        auto& cycle = cycles.emplace_back(1, open[i]);
        while (cycle.back() != start) cycle.push_back(parent[cycle.back()]);
        std::ranges::reverse(cycle);
      } else if (parent[node] == unseen) {
        parent[node] = open[i];
        open.push_back(node);
      }
  return cycles;
}

std::vector<std::string> ids_of(const Drawing& drawing, const std::vector<std::size_t>& nodes) {
  std::vector<std::string> ids(nodes.size());
  std::ranges::transform(nodes, ids.begin(), [&](std::size_t node) { return drawing.nodes[node].id; });
  return ids;
}

}  // namespace

Drawing shortest_cycle(const Drawing& drawing) {
  const auto next = successors(drawing);
  std::vector<std::size_t> best;
  for (std::size_t start = 0; start < next.size() && best.size() != 2; ++start)
    for (auto& cycle : cycles_from(next, start, 1))
      if (best.empty() || cycle.size() < best.size()) best = std::move(cycle);
  return only_cycle(drawing, ids_of(drawing, best));
}

std::vector<std::vector<std::string>> short_cycles(const Drawing& drawing) {
  const auto next = successors(drawing);
  std::set<std::pair<std::size_t, std::vector<std::size_t>>> by_length;
  for (std::size_t start = 0; start < next.size(); ++start)
    for (auto& cycle : cycles_from(next, start, next.size())) {
      std::ranges::rotate(cycle, std::ranges::min_element(cycle));
      by_length.emplace(cycle.size(), cycle);
    }
  std::vector<std::vector<std::string>> cycles;
  cycles.reserve(by_length.size());
  for (const auto& [length, cycle] : by_length) cycles.push_back(ids_of(drawing, cycle));
  return cycles;
}

Drawing only_cycle(const Drawing& drawing, const std::vector<std::string>& cycle) {
  Drawing result{drawing.title, {}, {}};
  for (std::size_t i = 0; i < cycle.size(); ++i) {
    result.nodes.push_back(*std::ranges::find(drawing.nodes, cycle[i], &Node::id));
    for (const auto& edge : drawing.edges)
      if (edge.from == cycle[i] && edge.to == cycle[(i + 1) % cycle.size()]) result.edges.push_back(edge);
  }
  return result;
}

}  // namespace quadrille::graph
