#include "graph/layers.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

namespace quadrille::graph {
namespace {

struct Neighbours {
  std::set<std::size_t> before;
  std::set<std::size_t> after;
};

/// An order in which few edges lead backwards: it takes nodes from both ends of the flow. Inside a cycle, it goes on
/// with the first step, or with the service that sends most in comparison to what it receives.
std::vector<std::size_t> flow_order(std::vector<Neighbours> nodes, bool services) {
  std::vector<std::size_t> left(nodes.size());
  std::iota(left.begin(), left.end(), std::size_t{0});
  std::vector<std::size_t> front;
  std::vector<std::size_t> back;
  const auto surplus = [&](std::size_t i) { return std::ssize(nodes[i].after) - std::ssize(nodes[i].before); };
  while (!left.empty()) {
    auto next = std::ranges::find_if(left, [&](auto i) { return nodes[i].before.empty() || nodes[i].after.empty(); });
    if (next == left.end()) next = services ? std::ranges::max_element(left, {}, surplus) : left.begin();
    const auto node = *next;
    left.erase(next);
    (nodes[node].after.empty() ? back : front).push_back(node);
    for (const auto other : nodes[node].before) nodes[other].after.erase(node);
    for (const auto other : nodes[node].after) nodes[other].before.erase(node);
  }
  front.insert(front.end(), back.rbegin(), back.rend());
  return front;
}

std::vector<int> folded_layers(const std::vector<Neighbours>& nodes, const std::vector<std::size_t>& order,
                               int max_layers) {
  std::vector<int> layers(nodes.size(), -1);
  for (const auto start : order) {
    if (layers[start] >= 0) continue;
    layers[start] = 0;
    std::vector<std::size_t> open{start};
    for (std::size_t i = 0; i < open.size(); ++i)
      for (const auto next : nodes[open[i]].after)
        if (layers[next] < 0) {
          layers[next] = layers[open[i]] + 1;
          open.push_back(next);
        }
  }
  const int period = 2 * (max_layers - 1);
  for (auto& layer : layers) layer = std::min(layer % period, period - layer % period);
  // The receivers of a hub would form one long row, so every second one that sends nothing moves to its other side.
  constexpr std::size_t max_on_one_side = 8;
  for (std::size_t hub = 0; hub < nodes.size(); ++hub) {
    if (nodes[hub].after.size() <= max_on_one_side) continue;
    int leaves = 0;
    for (const auto next : nodes[hub].after)
      if (nodes[next].after.empty() && ++leaves % 2 == 0) layers[next] = layers[hub] - 1;
  }
  return layers;
}

}  // namespace

bool has_rows(const Drawing& drawing) { return !drawing.swimlanes && drawing.nodes.front().row >= 0; }

std::vector<Part> parts_of(const Drawing& drawing, const Layout& sizes, const EdgeEnds& ends) {
  std::vector<std::size_t> first(drawing.nodes.size());  // the lowest node of each node's part
  if (!has_rows(drawing) && (sizes.lanes.empty() || shows_services(drawing))) {
    std::iota(first.begin(), first.end(), std::size_t{0});
    for (const auto& frame : sizes.lanes)
      for (const auto node : frame.nodes) first[node] = frame.nodes.front();
  }
  for (std::size_t i = 0; i < ends.size(); ++i) {
    const auto low = std::min(first[ends[i].first], first[ends[i].second]);
    const auto high = std::max(first[ends[i].first], first[ends[i].second]);
    if (!sizes.edges[i].listed && low != high) std::ranges::replace(first, high, low);
  }
  std::map<std::size_t, Part> by_first;
  for (std::size_t i = 0; i < first.size(); ++i)
    if (!sizes.nodes[i].hidden) by_first[first[i]].nodes.push_back(i);
  for (std::size_t i = 0; i < ends.size(); ++i)
    if (!sizes.edges[i].listed) by_first[first[ends[i].first]].edges.push_back(i);
  std::vector<Part> parts;
  parts.reserve(by_first.size());
  for (auto& [node, part] : by_first) parts.push_back(std::move(part));
  return parts;
}

std::vector<int> layers_of(const Drawing& drawing, const Layout& sizes, const EdgeEnds& ends, int max_layers) {
  std::vector<Neighbours> nodes(drawing.nodes.size());
  for (std::size_t i = 0; i < ends.size(); ++i) {
    const auto [from, to] = ends[i];
    if (from == to || sizes.edges[i].listed) continue;
    nodes[from].after.insert(to);
    nodes[to].before.insert(from);
  }
  std::vector<int> layers(nodes.size());
  if (has_rows(drawing)) {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      const int row = drawing.nodes[i].row;
      layers[i] = row >= 0 || nodes[i].before.empty() ? row : static_cast<int>(nodes.size());
    }
    return layers;
  }
  const auto order = flow_order(nodes, shows_services(drawing));
  if (max_layers > 0) return folded_layers(nodes, order, max_layers);
  for (std::size_t i = 0; i < order.size(); ++i) layers[order[i]] = static_cast<int>(i);
  return layers;
}

}  // namespace quadrille::graph
