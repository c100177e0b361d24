#include "graph/layout.hpp"

#include "graph/graphviz.hpp"
#include "graph/labels.hpp"
#include "graph/layout_input.hpp"
#include "graph/ring_layout.hpp"
#include "graph/tree_layout.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>

namespace quadrille::graph {
namespace {

/// Reads Graphviz's "x,y x,y ..." and turns the y axis downwards.
std::vector<Point> read_points(const std::string& text, const Point& top_left) {
  std::size_t at = 0;
  const auto read = [&](double& value) {
    at = text.find_first_of("-.0123456789", at);
    if (at == std::string::npos) return false;
    const auto [end, error] = std::from_chars(text.data() + at, text.data() + text.size(), value);
    at = static_cast<std::size_t>(end - text.data());
    return error == std::errc();
  };
  std::vector<Point> points;
  for (Point next; read(next.x) && read(next.y);) points.push_back({next.x - top_left.x, top_left.y - next.y});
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

bool is_loose_end(const Node& node) { return node.id == unknown_sender || node.id == unknown_receiver; }

/// Graphviz needs many seconds for denser graphs, and their layers cannot be read. An overview changes to a ring
/// sooner, because it has no message names to lose.
bool suits_layers(const Drawing& drawing) {
  const auto edges = std::ssize(drawing.edges) - std::ranges::count_if(drawing.edges, is_loose);
  const auto nodes = std::ssize(drawing.nodes) - std::ranges::count_if(drawing.nodes, is_loose_end);
  return edges <= 250 && edges <= nodes + (is_overview(drawing) ? 40 : 110) && std::cmp_less_equal(nodes, most_nodes);
}

/// Copies Graphviz's positions into the measured layout.
void place_layers(const Drawing& drawing, const std::string& json, Layout& layout) {
  auto placed = nlohmann::json::parse(json);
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
  if (lanes.empty() ? start > limit : lanes.front().box.x > lanes.back().box.x) mirror(layout);
}

}  // namespace

Drawing with_separate_loose_ends(Drawing drawing) {
  if (drawing.tree || !shows_services(drawing) || !suits_layers(drawing)) return drawing;
  std::erase_if(drawing.nodes, is_loose_end);
  for (const auto* id : {unknown_sender, unknown_receiver})
    for (const auto& edge : drawing.edges)
      if (edge.from == id || edge.to == id) drawing.nodes.push_back({id, loose_end_title, "", Kind::outside});
  return drawing;
}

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
  if (pending.empty()) return layouts;
  std::vector<std::string> sources;
  for (const auto i : pending) {
    layouts[i] = measure(drawings[i], Labels::names);
    if (drawings[i].swimlanes) assign_lanes(drawings[i], layouts[i]);
    sources.push_back(layout_source(drawings[i], layouts[i]));
  }
  const auto placed = run_graphviz(sources);
  for (std::size_t k = 0; k < pending.size(); ++k) {
    place_layers(drawings[pending[k]], placed[k], layouts[pending[k]]);
    adjust_labels(layouts[pending[k]]);
  }
  return layouts;
}

Layout lay_out(const Drawing& drawing) { return std::move(lay_out_all({&drawing, 1}).front()); }

}  // namespace quadrille::graph
