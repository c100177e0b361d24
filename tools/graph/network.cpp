#include "graph/network.hpp"

#include "graph/connections.hpp"

#include <algorithm>
#include <set>
#include <tuple>

namespace quadrille::graph {
namespace {

/// The number of boxes on each side of a tree above which it is thinned out.
constexpr std::size_t max_tree_side = 40;

bool is_terminal(const Node& node) {
  return node.kind == Kind::outside || node.kind == Kind::done || node.kind == Kind::undone;
}

}  // namespace

Network::Network(Drawing connections)
    : single_(std::make_shared<const std::vector<Edge>>(connections.edges)),
      bundled_(std::make_shared<const Drawing>(bundled(std::move(connections)))),
      node_links_(bundled_->nodes.size()) {
  for (std::size_t i = 0; i < bundled_->nodes.size(); ++i) index_[bundled_->nodes[i].id] = i;
  for (const auto& edge : bundled_->edges) {
    node_links_[index_.at(edge.from)][0].emplace_back(&edge, index_.at(edge.to));
    node_links_[index_.at(edge.to)][1].emplace_back(&edge, index_.at(edge.from));
  }
  const auto add = [&](std::vector<Link>& links, const Edge& edge, const std::string& id) {
    const auto found = std::ranges::find(links, index_.at(id), &Link::second);
    if (found == links.end())
      links.emplace_back(&edge, index_.at(id));
    else if (edge.cycle > found->first->cycle)
      found->first = &edge;
  };
  for (const auto& edge : *single_)
    for (const auto event : edge.events) {
      add(event_links_[event][0], edge, edge.to);
      add(event_links_[event][1], edge, edge.from);
    }
}

std::vector<Network::Hop> Network::walk(const Focus& focus, bool upstream, int depth) const {
  const std::size_t side = upstream ? 1 : 0;
  const auto& nodes = bundled_->nodes;
  const auto start = index_.find(focus.node.id);
  std::vector<Hop> hops{{.node = start == index_.end() ? no_node : start->second}};
  if (depth == 0 || (start == index_.end() && !event_links_.contains(focus.event))) return hops;
  std::vector<bool> seen(nodes.size());
  if (start != index_.end()) seen[start->second] = true;
  for (std::size_t i = 0; i < hops.size(); ++i) {
    const auto hop = hops[i];
    if (hop.repeat || hop.depth >= depth) continue;
    for (const auto& [edge, node] :
         hop.node == no_node ? event_links_.at(focus.event)[side] : node_links_[hop.node][side]) {
      hops.push_back({i, edge, node, hop.depth + (nodes[node].kind == Kind::message ? 0 : 1), seen[node]});
      seen[node] = !is_terminal(nodes[node]);
    }
  }
  return hops;
}

Node Network::focus_node(const Focus& focus) const {
  const auto found = index_.find(focus.node.id);
  auto node = found == index_.end() ? focus.node : bundled_->nodes[found->second];
  node.state = "focus";
  return node;
}

Edge Network::edge_of(const Hop& hop, const Focus& focus, bool upstream) const {
  auto edge = *hop.edge;
  if (hop.parent != 0 || index_.contains(focus.node.id)) return edge;
  (upstream ? edge.to : edge.from) = focus.node.id;
  if (upstream && edge.line == Line::assumed) edge.line = Line::forward;  // only the receiver is in doubt
  edge.labels.clear();
  return edge;
}

Drawing Network::subgraph(const Focus& focus, Reach reach) const {
  Drawing drawing{focus.node.title, {focus_node(focus)}, {}};
  std::set<std::string> nodes{focus.node.id};
  std::set<std::tuple<std::string, std::string, Line>> edges;
  for (const bool upstream : {true, false}) {
    const auto hops = walk(focus, upstream, upstream ? reach.upstream : reach.downstream);
    for (std::size_t i = 1; i < hops.size(); ++i) {
      const auto& node = bundled_->nodes[hops[i].node];
      if (nodes.insert(node.id).second) drawing.nodes.push_back(node);
      auto edge = edge_of(hops[i], focus, upstream);
      if (edges.emplace(edge.from, edge.to, edge.line).second) drawing.edges.push_back(std::move(edge));
    }
  }
  return drawing;
}

void Network::grow(Drawing& drawing, std::vector<Branch>& branches, const Focus& focus, bool upstream,
                   int depth) const {
  const auto hops = walk(focus, upstream, depth);
  const auto& nodes = bundled_->nodes;
  // A message node belongs to the level of what it leads to, so that the two are shown together.
  const auto level = [&](const Hop& hop) { return hop.depth + (nodes[hop.node].kind == Kind::message ? 1 : 0); };
  const auto is_dropped = [&](const Hop& hop) {
    return hops.size() > max_tree_side + 1 && level(hop) > 1 && (hop.repeat || nodes[hop.node].id == unknown_receiver);
  };
  std::map<int, std::size_t> sizes;
  for (std::size_t i = 1; i < hops.size(); ++i)
    if (!is_dropped(hops[i])) ++sizes[level(hops[i])];
  int deepest = 1;
  std::size_t total = 0;
  for (const auto& [next, size] : sizes)
    if ((total += size) <= max_tree_side) deepest = next;

  drawing.nodes.reserve(drawing.nodes.size() + std::min(hops.size(), max_tree_side));
  drawing.edges.reserve(drawing.nodes.capacity());
  std::vector<std::size_t> shown_as(hops.size());  // the hop's own node, or the nearest shown one that leads to it
  std::map<std::size_t, std::size_t> hidden;
  for (std::size_t i = 1; i < hops.size(); ++i) {
    const auto& hop = hops[i];
    const auto parent = shown_as[i] = shown_as[hop.parent];
    if (is_dropped(hop) || level(hop) > deepest) {
      drawing.note = "Only the shortest paths are shown.";
      if (!hop.repeat && !is_terminal(nodes[hop.node])) ++hidden[parent];
      continue;
    }
    shown_as[i] = drawing.nodes.size();
    auto& node = drawing.nodes.emplace_back(nodes[hop.node]);
    if (hop.repeat) {
      node.state = "repeat";
      node.subtitle = "shown elsewhere";
    }
    drawing.edges.push_back(edge_of(hop, focus, upstream));
    branches.push_back({parent, upstream});
  }
  for (const auto& [node, count] : hidden)
    drawing.nodes[node].subtitle = "and " + std::to_string(count) + (upstream ? " more upstream" : " more downstream");
}

Drawing Network::tree(const Focus& focus, Reach reach) const {
  Drawing drawing{focus.node.title, {focus_node(focus)}, {}};
  std::vector<Branch> branches;
  grow(drawing, branches, focus, true, reach.upstream);
  grow(drawing, branches, focus, false, reach.downstream);
  drawing.tree = std::move(branches);
  return drawing;
}

}  // namespace quadrille::graph
