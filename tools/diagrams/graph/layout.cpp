#include "diagrams/graph/layout.hpp"

#include "diagrams/graph/graphviz.hpp"
#include "diagrams/graph/labels.hpp"
#include "diagrams/graph/layout_input.hpp"
#include "diagrams/graph/ring_layout.hpp"
#include "diagrams/graph/tree_layout.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <sstream>
#include <stdexcept>

namespace quadrille::graph {
namespace {

/// Reads Graphviz's "x,y x,y ..." and turns the y axis downwards.
std::vector<Point> read_points(std::string text, const Point& top_left) {
  if (text.starts_with("e,") || text.starts_with("s,")) text.erase(0, 2);
  std::ranges::replace(text, ',', ' ');
  std::istringstream numbers(text);
  std::vector<Point> points;
  for (Point next; numbers >> next.x >> next.y;) points.push_back({next.x - top_left.x, top_left.y - next.y});
  return points;
}

void centre_on(Box& box, const Point& middle) {
  box.x = middle.x - box.width / 2;
  box.y = middle.y - box.height / 2;
}

void place_edge(const nlohmann::json& from, const Point& top_left, PlacedEdge& edge) {
  edge.curve = read_points(from.value("pos", ""), top_left);
  if (edge.curve.size() < 2) throw std::runtime_error("Graphviz could not route an edge; choose a smaller --view");
  edge.tip = edge.curve.front();
  edge.curve.erase(edge.curve.begin());
  if (from.value("dir", "") == "back") std::ranges::reverse(edge.curve);
  const Point halfway{(edge.curve.front().x + edge.tip.x) / 2, (edge.curve.front().y + edge.tip.y) / 2};
  centre_on(edge.label, from.contains("lp") ? read_points(from["lp"], top_left).at(0) : halfway);
}

void mirror(Layout& layout) {
  const auto flip = [&](Box& box) { box.x = layout.width - box.x - box.width; };
  for (auto& node : layout.nodes) flip(node.box);
  for (auto& lane : layout.lanes) flip(lane.box);
  for (auto& edge : layout.edges) {
    flip(edge.label);
    edge.tip.x = layout.width - edge.tip.x;
    for (auto& control : edge.curve) control.x = layout.width - control.x;
  }
}

std::string coordinates(const Point& at) { return number(at.x) + " " + number(at.y); }

/// Graphviz needs many seconds for denser graphs, and their layers cannot be read.
bool suits_layers(const Drawing& drawing) {
  const std::size_t max_surplus_edges = drawing.fit ? 40 : 110;
  return drawing.edges.size() <= 250 && drawing.edges.size() <= drawing.nodes.size() + max_surplus_edges;
}

Layout lay_out_layers(const Drawing& drawing, Labels labels, bool downwards) {
  auto layout = measure(drawing, labels);
  layout.downwards = downwards;
  if (drawing.swimlanes) assign_lanes(drawing, layout);
  auto placed = nlohmann::json::parse(run_graphviz(layout_source(drawing, layout)));
  const auto bounds = read_points(placed.at("bb"), {});
  const Point top_left{bounds.at(0).x, -bounds.at(1).y};
  layout.width = bounds[1].x - bounds[0].x;
  layout.height = bounds[0].y - bounds[1].y;
  for (const auto* list : {"objects", "edges"})
    for (const auto& object : placed[list]) {
      const std::string id = object.value("id", "");
      if (id.empty()) continue;
      const auto index = std::stoul(id.substr(1));
      if (id[0] == 'e') place_edge(object, top_left, layout.edges.at(index));
      if (id[0] == 'n') centre_on(layout.nodes.at(index).box, read_points(object.at("pos"), top_left).at(0));
      if (id[0] != 'l') continue;
      const auto corners = read_points(object.at("bb"), top_left);
      layout.lanes.at(index).box = {corners.at(0).x, 0, corners.at(1).x - corners.at(0).x, layout.height};
    }
  // The flow should start on the left.
  const auto& lanes = layout.lanes;
  const auto start = layout.nodes.front().box.middle_x();
  const double limit = layout.width * (drawing.nodes.front().row < 0 ? 0.7 : 0.5);
  if (downwards && (lanes.empty() ? start > limit : lanes.front().box.x > lanes.back().box.x)) mirror(layout);
  return layout;
}

}  // namespace

Layout lay_out(const Drawing& drawing) {
  if (drawing.nodes.empty()) return {};
  if (drawing.tree) return lay_out_tree(drawing, *drawing.tree);
  if (drawing.nodes.size() > most_nodes && !drawing.fit)
    throw std::runtime_error("the drawing has " + std::to_string(drawing.nodes.size()) + " nodes, and the limit is " +
                             std::to_string(most_nodes) +
                             "; draw one saga (--view saga:NAME), a part of it (--view event:NAME) or --view overview");
  if (!suits_layers(drawing)) return lay_out_ring(drawing);
  for (const auto labels : {Labels::names, Labels::counts})
    for (const bool downwards : {true, false}) {
      auto layout = lay_out_layers(drawing, labels, downwards);
      if (drawing.fit && layout.width > screen_width) continue;
      adjust_labels(layout);
      return layout;
    }
  return lay_out_ring(drawing);
}

std::string line_path(const PlacedEdge& edge) {
  auto data = "M" + coordinates(edge.curve.front());
  for (std::size_t i = 1; i < edge.curve.size(); ++i) data += (i == 1 ? "C" : " ") + coordinates(edge.curve[i]);
  return data;
}

std::string head_path(const PlacedEdge& edge) {
  const auto& base = edge.curve.back();
  const Point side{(base.y - edge.tip.y) * 0.45, (edge.tip.x - base.x) * 0.45};
  return "M" + coordinates(edge.tip) + "L" + coordinates({base.x + side.x, base.y + side.y}) + "L" +
         coordinates({base.x - side.x, base.y - side.y}) + "Z";
}

}  // namespace quadrille::graph
