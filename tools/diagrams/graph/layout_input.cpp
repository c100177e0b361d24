#include "diagrams/graph/layout_input.hpp"

#include "diagrams/graph/paths.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <sstream>

namespace quadrille::graph {
namespace {

constexpr std::size_t max_label_characters = 44;
constexpr double points_per_inch = 72;

/// The layered algorithm takes minutes for larger graphs, so these get a force-directed layout.
bool is_layered(const Drawing& drawing) { return drawing.edges.size() <= 250; }

/// A step's id is PARTICIPANT.STEP. An end joins the lane of a step that leads to it.
std::string lane_name(const Drawing& drawing, const Node& node) {
  if (drawing.nodes.front().kind == Kind::participant) return {};
  auto id = node.id;
  const auto incoming = std::ranges::find(drawing.edges, id, &Edge::to);
  if (id.find('.') == std::string::npos && incoming != drawing.edges.end()) id = incoming->from;
  return id.substr(0, id.find('.'));
}

PlacedEdge measure_edge(const Edge& edge) {
  constexpr std::size_t max_lines = 4;
  PlacedEdge placed;
  for (const auto& label : edge.labels) placed.lines.push_back(shortened(label, max_label_characters));
  if (placed.lines.size() > max_lines) {
    placed.lines.resize(max_lines - 1);
    placed.lines.push_back("and " + std::to_string(edge.labels.size() - placed.lines.size()) + " more");
  }
  for (const auto& line : placed.lines)
    placed.label.width = std::max(placed.label.width, std::ceil(text_width(line, small_size)) + 10);
  placed.label.height = line_height * static_cast<double>(placed.lines.size());
  return placed;
}

const char* graphviz_shape(Kind kind) {
  if (kind == Kind::query) return "diamond";
  return kind == Kind::observer ? "ellipse" : "box";
}

/// Invisible nodes in the first and last rank stretch every cluster over the full height.
void write_lanes(std::ostream& dot, const Layout& sizes) {
  std::string tops;
  std::string bottoms;
  for (std::size_t i = 0; i < sizes.lanes.size(); ++i) {
    const auto& lane = sizes.lanes[i];
    const auto top = "top" + std::to_string(i);
    const auto bottom = "bottom" + std::to_string(i);
    dot << "subgraph cluster" << i << "{id=l" << i << ";" << top
        << "[height=0.1,width=" << text_width(lane.name, title_size) / points_per_inch << "];" << bottom
        << "[height=0.02,width=0.02];";
    for (const auto node : lane.nodes) dot << "n" << node << ";";
    dot << "}\n"
        << top << "->n" << lane.nodes.front() << "[weight=0];n" << lane.nodes.back() << "->" << bottom
        << "[weight=0];\n";
    tops += top + ";";
    bottoms += bottom + ";";
  }
  dot << "newrank=true;{rank=source;" << tops << "}{rank=sink;" << bottoms << "}\n";
}

void write_edges(std::ostream& dot, const Drawing& drawing, const Layout& sizes) {
  const auto straight = main_path(drawing);
  std::map<std::string, std::string> names;
  for (std::size_t i = 0; i < drawing.nodes.size(); ++i) names[drawing.nodes[i].id] = "n" + std::to_string(i);
  for (std::size_t i = 0; i < drawing.edges.size(); ++i) {
    const auto& edge = sizes.edges[i];
    const auto& from = names.at(drawing.edges[i].from);
    const auto& to = names.at(drawing.edges[i].to);
    if (straight.contains(i) && sizes.lanes.empty()) dot << from << "[group=happy];" << to << "[group=happy];";
    dot << from << "->" << to << "[id=e" << i << (straight.contains(i) ? ",weight=20" : "");
    if (!edge.lines.empty() && is_layered(drawing))
      dot << R"(,label=<<table fixedsize="true" border="0" width=")" << edge.label.width << R"(" height=")"
          << edge.label.height << R"("><tr><td></td></tr></table>>)";
    dot << "];\n";
  }
}

}  // namespace

Layout measure(const Drawing& drawing) {
  Layout sizes;
  for (auto node : drawing.nodes) {
    if (const auto name = drawing.swimlanes && is_layered(drawing) ? lane_name(drawing, node) : ""; !name.empty()) {
      auto lane = std::ranges::find(sizes.lanes, name, &Swimlane::name);
      if (lane == sizes.lanes.end()) lane = sizes.lanes.insert(lane, {name, {}, {}});
      lane->nodes.push_back(sizes.nodes.size());
      if (node.title.starts_with(name + ".")) node.title.erase(0, name.size() + 1);
    }
    sizes.nodes.push_back(
        {size_of(node), shortened(node.title, max_label_characters), shortened(node.subtitle, max_label_characters)});
  }
  for (const auto& edge : drawing.edges) sizes.edges.push_back(measure_edge(edge));
  for (const auto i : happy_path(drawing)) sizes.edges[i].happy = true;
  return sizes;
}

std::string layout_source(const Drawing& drawing, const Layout& sizes) {
  std::ostringstream dot;
  dot << R"(digraph{nodesep=0.22;ranksep=0.35;node[fixedsize=true,label=""];)"
      << "\n";
  if (!is_layered(drawing))
    dot << "layout=neato;maxiter=100;overlap=scale;edge[len=6];\n";
  else if (drawing.edges.size() > 60)
    dot << "nslimit=2;mclimit=0.3;\n";
  if (drawing.edges.size() + 1 < drawing.nodes.size() && sizes.lanes.empty()) dot << "pack=16;packmode=array;\n";
  for (std::size_t i = 0; i < sizes.nodes.size(); ++i) {
    const auto& box = sizes.nodes[i].box;
    dot << "n" << i << "[id=n" << i << ",shape=" << graphviz_shape(drawing.nodes[i].kind)
        << ",width=" << box.width / points_per_inch << ",height=" << box.height / points_per_inch << "];\n";
  }
  if (!sizes.lanes.empty()) write_lanes(dot, sizes);
  write_edges(dot, drawing, sizes);
  return dot.str() + "}\n";
}

}  // namespace quadrille::graph
