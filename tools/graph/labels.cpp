#include "graph/labels.hpp"

#include <algorithm>
#include <cmath>

namespace quadrille::graph {
namespace {

/// A few consecutive points of an edge, and the box around them, by which the distant ones are skipped.
struct Stretch {
  std::vector<Point> points;
  Point low;
  Point high;
};

struct Polyline {
  std::vector<Point> points;
  std::vector<Stretch> stretches;
};

Polyline with_stretches(std::vector<Point> points) {
  constexpr std::size_t points_per_stretch = 16;
  Polyline line{std::move(points), {}};
  for (std::size_t i = 0; i < line.points.size(); ++i) {
    const auto& at = line.points[i];
    if (i % points_per_stretch == 0) line.stretches.push_back({{}, at, at});
    auto& stretch = line.stretches.back();
    stretch.points.push_back(at);
    stretch.low = {std::min(stretch.low.x, at.x), std::min(stretch.low.y, at.y)};
    stretch.high = {std::max(stretch.high.x, at.x), std::max(stretch.high.y, at.y)};
  }
  return line;
}

/// Points on the edge, about five pixels apart.
Polyline sample_curve(const PlacedEdge& edge) {
  std::vector<Point> points;
  const auto& curve = edge.curve;
  for (std::size_t i = 0; i + 3 < curve.size(); i += 3) {
    const int count = 2 + static_cast<int>(std::hypot(curve[i + 3].x - curve[i].x, curve[i + 3].y - curve[i].y) / 5);
    for (int k = 0; k < count; ++k) {
      const double t = static_cast<double>(k) / count;
      const double u = 1 - t;
      const auto bezier = [&](double Point::* axis) {
        return u * u * u * curve[i].*axis + 3 * u * u * t * curve[i + 1].*axis + 3 * u * t * t * curve[i + 2].*axis +
               t * t * t * curve[i + 3].*axis;
      };
      points.push_back({bezier(&Point::x), bezier(&Point::y)});
    }
  }
  points.push_back(curve.back());
  points.push_back(edge.tip);
  return with_stretches(std::move(points));
}

/// The gap between a label's text and the box with these corners; negative if they overlap.
double gap_to(const Box& label, const Point& low, const Point& high) {
  constexpr double padding = 4;
  const double right = label.x + label.width;
  const double bottom = label.y + label.height;
  return std::max(std::max(low.x - right, label.x - high.x) + padding, std::max(low.y - bottom, label.y - high.y));
}

/// The same for a line, but at most `limit`.
double gap_to(const Box& label, const Polyline& line, double limit) {
  for (const auto& stretch : line.stretches)
    if (gap_to(label, stretch.low, stretch.high) < limit)
      for (const auto& at : stretch.points) limit = std::min(limit, gap_to(label, at, at));
  return limit;
}

bool boxes_overlap(const Box& a, const Box& b) {
  return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
}

}  // namespace

void place_labels_on_edges(Layout& layout) {
  constexpr double clearance = 12;
  if (std::ranges::all_of(layout.edges, [](const PlacedEdge& edge) { return edge.lines.empty(); })) return;
  std::vector<Polyline> lines(layout.edges.size());
  std::ranges::transform(layout.edges, lines.begin(), sample_curve);
  for (std::size_t edge = 0; edge < lines.size(); ++edge) {
    auto& label = layout.edges[edge].label;
    const auto& points = lines[edge].points;
    double best = -HUGE_VAL;
    for (std::size_t i = 0; i < points.size(); ++i) {
      const Box candidate{points[i].x - label.width / 2, points[i].y - label.height / 2, label.width, label.height};
      double room = clearance;
      for (std::size_t other = 0; other < lines.size() && room > best; ++other) {
        if (other != edge) room = gap_to(candidate, lines[other], room);
        if (other < edge && boxes_overlap(candidate, layout.edges[other].label)) room = -100;
      }
      // Among equal places, the middle of the edge wins.
      room -= std::abs(static_cast<double>(i) / static_cast<double>(points.size()) - 0.5);
      if (std::ranges::any_of(layout.nodes, [&](const auto& node) { return boxes_overlap(candidate, node.box); }))
        room -= 100;
      if (room <= best) continue;
      best = room;
      label = candidate;
    }
  }
}

}  // namespace quadrille::graph
