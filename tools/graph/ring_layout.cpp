#include "graph/ring_layout.hpp"

#include "graph/labels.hpp"
#include "graph/layout_input.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace quadrille::graph {
namespace {

/// Each node's position on the ring. Swaps pairs of nodes for as long as that shortens their edges.
std::vector<std::size_t> ring_positions(std::size_t count, const EdgeEnds& ends) {
  constexpr std::size_t max_sorted = 60;  // a pass takes quadratic time
  std::vector<std::size_t> position(count);
  std::iota(position.begin(), position.end(), std::size_t{0});
  if (count > max_sorted) return position;
  std::vector<std::vector<std::size_t>> partners(count);
  for (const auto& [from, to] : ends) {
    partners[from].push_back(to);
    partners[to].push_back(from);
  }
  const auto length = [&](std::size_t node) {
    std::size_t sum = 0;
    for (const auto partner : partners[node]) {
      const auto apart = (position[node] + count - position[partner]) % count;
      sum += std::min(apart, count - apart);
    }
    return sum;
  };
  for (bool improved = true; std::exchange(improved, false);)
    for (std::size_t a = 0; a < count; ++a)
      for (std::size_t b = a + 1; b < count; ++b) {
        const auto before = length(a) + length(b);
        std::swap(position[a], position[b]);
        if (length(a) + length(b) < before)
          improved = true;
        else
          std::swap(position[a], position[b]);
      }
  return position;
}

/// Edges leave a node above its middle and arrive below it, so the two directions between two nodes stay apart.
void route_on_ring(const Box& from, const Box& to, double centre, PlacedEdge& edge) {
  constexpr double arrow = 10;
  const auto inwards = [&](const Box& box) { return box.middle_x() < centre ? 1.0 : -1.0; };
  const auto port = [&](const Box& box, double side) {
    return Point{box.middle_x() + inwards(box) * box.width / 2, box.middle_y() + side * box.height / 5};
  };
  const auto start = port(from, -1);
  edge.tip = port(to, 1);
  const Point end{edge.tip.x + inwards(to) * arrow, edge.tip.y};
  double turn = centre;
  if (inwards(from) == inwards(to)) {
    const double room = std::min(std::abs(start.x - centre), std::abs(end.x - centre));
    turn = centre - inwards(from) * std::max(room - 25 - 0.45 * std::abs(start.y - end.y), -room / 2);
  }
  edge.curve = {start, {turn, start.y}, {turn, end.y}, end};
}

}  // namespace

Layout lay_out_ring(const Drawing& drawing) {
  auto layout = measure(drawing, Labels::none);
  layout.downwards = false;
  Box size;
  for (const auto& node : layout.nodes) {
    size.width = std::max(size.width, node.box.width);
    size.height = std::max(size.height, node.box.height);
  }
  const auto count = layout.nodes.size();
  const auto rows = (count + 1) / 2;
  const double pitch = std::max(size.height + 12, std::min(110.0, 700 / static_cast<double>(rows)));
  layout.width = 2 * size.width + 760;
  layout.height = pitch * static_cast<double>(rows - 1) + size.height;
  const double centre = layout.width / 2;
  const auto ends = edge_ends(drawing);
  const auto position = ring_positions(count, ends);
  for (std::size_t i = 0; i < count; ++i) {
    const bool left = position[i] < rows;
    const auto row = static_cast<double>(left ? position[i] : 2 * rows - 1 - position[i]);
    const double slope = (2 * row + 1) / static_cast<double>(rows) - 1;
    const double radius = (centre - size.width) * (1 - 0.6 * slope * slope);
    layout.nodes[i].box = {left ? centre - radius - size.width : centre + radius, row * pitch, size.width, size.height};
  }
  for (std::size_t i = 0; i < ends.size(); ++i)
    route_on_ring(layout.nodes[ends[i].first].box, layout.nodes[ends[i].second].box, centre, layout.edges[i]);
  place_labels_on_edges(layout);
  return layout;
}

}  // namespace quadrille::graph
