#include "graph/layout_input.hpp"

#include "graph/paths.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <sstream>

namespace quadrille::graph {
namespace {

constexpr std::size_t max_label_characters = 44;
constexpr double points_per_inch = 72;

/// A step's id is PARTICIPANT.STEP. An end joins the lane of a step that leads to it.
std::string lane_name(const Drawing& drawing, const Node& node) {
  if (shows_services(drawing)) return {};
  auto id = node.id;
  const auto incoming = std::ranges::find(drawing.edges, id, &Edge::to);
  const bool is_step = node.kind != Kind::message && id.find('.') != std::string::npos;
  if (!is_step && incoming != drawing.edges.end()) id = incoming->from;
  return id.substr(0, id.find('.'));
}

PlacedEdge measure_edge(const Edge& edge, Labels labels, bool numbered) {
  constexpr std::size_t max_lines = 20;
  PlacedEdge placed;
  if (labels != Labels::none)
    for (const auto& label : edge.labels) placed.lines.push_back(shortened(label, max_label_characters));
  else if (numbered)
    placed.lines = {std::to_string(edge.events.size())};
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
  if (kind == Kind::decision) return "diamond";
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

void write_edges(std::ostream& dot, const Drawing& drawing, const Layout& sizes, const EdgeEnds& ends) {
  const auto straight = main_path(drawing);
  for (std::size_t i = 0; i < drawing.edges.size(); ++i) {
    const auto& edge = sizes.edges[i];
    auto [from, to] = ends[i];
    if (straight.contains(i) && sizes.lanes.empty()) dot << "n" << from << "[group=happy];n" << to << "[group=happy];";
    const bool upwards =
        sizes.lanes.empty() && drawing.nodes[to].row < drawing.nodes[from].row && drawing.nodes[to].row >= 0;
    if (upwards) std::swap(from, to);
    dot << "n" << from << "->n" << to << "[id=e" << i << (straight.contains(i) ? ",weight=20" : "")
        << (upwards ? ",dir=back" : "");
    if (!edge.lines.empty())
      dot << R"(,label=<<table fixedsize="true" border="0" width=")" << edge.label.width << R"(" height=")"
          << edge.label.height << R"("><tr><td></td></tr></table>>)";
    dot << "];\n";
  }
}

/// Also lines up the compensations in a column.
void write_rows(std::ostream& dot, const Drawing& drawing) {
  std::map<int, std::string> rows;
  for (std::size_t i = 0; i < drawing.nodes.size(); ++i) {
    const auto& node = drawing.nodes[i];
    const bool undoes = node.kind == Kind::compensation || node.kind == Kind::undone;
    if (node.row >= 0) rows[node.row] += "n" + std::to_string(i) + (undoes ? "[group=undo];" : ";");
  }
  for (const auto& [row, nodes] : rows) dot << "{rank=same;" << nodes << "}\n";
}

/// Invisible edges stack the unconnected parts of a drawing, which would otherwise form one long row. Graphviz's own
/// packing loses the positions of labels.
void stack_parts(std::ostream& dot, std::size_t nodes, const EdgeEnds& ends) {
  std::vector<std::size_t> first(nodes);  // the lowest node of each node's part
  std::iota(first.begin(), first.end(), std::size_t{0});
  for (const auto& [from, to] : ends) {
    const auto low = std::min(first[from], first[to]);
    const auto high = std::max(first[from], first[to]);
    std::ranges::replace(first, high, low);
  }
  std::map<std::size_t, std::size_t> last;
  for (std::size_t node = 0; node < nodes; ++node) last[first[node]] = node;
  const EdgeEnds parts(last.begin(), last.end());
  const std::size_t columns = parts.size() > 12 ? 6 : 4;
  for (std::size_t i = columns; i < parts.size(); ++i)
    dot << "n" << parts[i - columns].second << "->n" << parts[i].first << "[style=invis];\n";
}

}  // namespace

bool is_overview(const Drawing& drawing) { return !drawing.nodes.empty() && drawing.nodes.front().kind == Kind::group; }

bool shows_services(const Drawing& drawing) {
  return is_overview(drawing) || (!drawing.nodes.empty() && drawing.nodes.front().kind == Kind::participant);
}

Layout measure(const Drawing& drawing, Labels labels) {
  constexpr std::size_t max_numbered_edges = 100;
  const bool numbered = is_overview(drawing) && drawing.edges.size() <= max_numbered_edges;
  Layout sizes;
  sizes.weighted = labels != Labels::names || is_overview(drawing);
  sizes.nodes.reserve(drawing.nodes.size());
  sizes.edges.reserve(drawing.edges.size());
  for (const auto& node : drawing.nodes)
    sizes.nodes.push_back(
        {size_of(node), shortened(node.title, max_label_characters), shortened(node.subtitle, max_label_characters)});
  for (const auto& edge : drawing.edges) sizes.edges.push_back(measure_edge(edge, labels, numbered));
  if (!drawing.tree)
    for (const auto i : happy_path(drawing)) sizes.edges[i].happy = true;
  return sizes;
}

void assign_lanes(const Drawing& drawing, Layout& sizes) {
  for (std::size_t i = 0; i < drawing.nodes.size(); ++i) {
    auto node = drawing.nodes[i];
    const auto name = lane_name(drawing, node);
    if (name.empty()) continue;
    auto lane = std::ranges::find(sizes.lanes, name, &Swimlane::name);
    if (lane == sizes.lanes.end()) lane = sizes.lanes.insert(lane, {name, {}, {}});
    lane->nodes.push_back(i);
    if (node.title.starts_with(name + ".")) node.title.erase(0, name.size() + 1);
    sizes.nodes[i].box = size_of(node);
    sizes.nodes[i].title = shortened(node.title, max_label_characters);
  }
}

EdgeEnds edge_ends(const Drawing& drawing) {
  std::map<std::string_view, std::size_t> indexes;
  for (std::size_t i = 0; i < drawing.nodes.size(); ++i) indexes.emplace(drawing.nodes[i].id, i);
  const auto take = [&](const std::string& id) {
    auto& index = indexes.at(id);
    return index + 1 < drawing.nodes.size() && drawing.nodes[index + 1].id == id ? index++ : index;
  };
  EdgeEnds ends;
  for (const auto& edge : drawing.edges) ends.emplace_back(take(edge.from), take(edge.to));
  return ends;
}

std::string layout_source(const Drawing& drawing, const Layout& sizes) {
  std::ostringstream dot;
  dot << R"(digraph{nodesep=0.22;ranksep=0.35;node[fixedsize=true,label=""];)"
      << "\n";
  // Labels keep the layers apart, so a drawing without them needs a larger gap. So do the long edges between services,
  // which would otherwise bend sharply around the labels.
  if (shows_services(drawing) || std::ranges::all_of(sizes.edges, [](const auto& edge) { return edge.lines.empty(); }))
    dot << "ranksep=0.6;\n";
  // Do not add nslimit: it stops the search for x positions early, and long edges then zigzag.
  if (drawing.edges.size() > 60) dot << "mclimit=0.3;\n";
  for (std::size_t i = 0; i < sizes.nodes.size(); ++i) {
    const auto& box = sizes.nodes[i].box;
    dot << "n" << i << "[id=n" << i << ",shape=" << graphviz_shape(drawing.nodes[i].kind)
        << ",width=" << box.width / points_per_inch << ",height=" << box.height / points_per_inch << "];\n";
  }
  const auto ends = edge_ends(drawing);
  if (sizes.lanes.empty()) {
    write_rows(dot, drawing);
    stack_parts(dot, drawing.nodes.size(), ends);
  } else {
    write_lanes(dot, sizes);
  }
  write_edges(dot, drawing, sizes, ends);
  return dot.str() + "}\n";
}

}  // namespace quadrille::graph
