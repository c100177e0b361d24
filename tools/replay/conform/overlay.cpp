#include "replay/conform/overlay.hpp"

#include "graph/declared_flow.hpp"
#include "graph/folding.hpp"
#include "history/generated_steps.hpp"

#include <algorithm>
#include <set>

namespace quadrille::conform {
namespace {

std::string milliseconds(std::chrono::microseconds time) { return std::to_string((time.count() + 500) / 1000); }

/// What is known of these steps saying these events, whatever made them.
EdgeUse emitted(const Report& report, const std::vector<graph::Emission>& emissions) {
  EdgeUse sum;
  for (const auto& [edge, use] : report.edges)
    for (const auto& [step, event] : emissions)
      if (edge[1] == step && edge[2] == event) {
        sum.count += use.count;
        if (use.p50 > sum.p50) sum.p50 = use.p50;
        if (use.p99 > sum.p99) sum.p99 = use.p99;
      }
  return sum;
}

/// The ids of the steps that were seen to say an event of this short name. A generated step that is not drawn
/// counts as the step that it belongs to.
std::set<std::string> senders_of(const Report& report, const Graph& graph, const std::string& event,
                                 const graph::Drawing& drawing) {
  std::set<std::string> steps;
  for (const auto& [edge, use] : report.edges) {
    if (use.count == 0 || graph.event(edge[2]).short_name != event) continue;
    const auto origin = history::generated(graph, edge[1]);
    const bool is_drawn = std::ranges::count(drawing.nodes, graph.label(edge[1]), &graph::Node::id) > 0;
    steps.insert(graph.label(origin && !is_drawn ? origin->written : edge[1]));
  }
  return steps;
}

}  // namespace

graph::Drawing overlay(const Graph& graph, const checker::SagaView& saga, const Report& report, graph::Steps steps) {
  auto drawing = quadrille::graph::draw_declared_flow(graph, saga);
  if (steps == graph::Steps::written) drawing = graph::folded(graph, saga, drawing);
  for (auto& edge : drawing.edges) {
    if (edge.events.empty() || (edge.line == graph::Line::timer && edge.folded.empty())) continue;
    const auto use = emitted(report, quadrille::graph::emissions(graph, edge));
    if (use.count == 0) {
      edge.line = quadrille::graph::Line::never;
      edge.labels.emplace_back("never seen");
    } else {
      edge.labels.push_back(std::to_string(use.count) + " times");
      if (use.p99.count() > 0)
        edge.labels.push_back("p50 " + milliseconds(use.p50) + " ms, p99 " + milliseconds(use.p99) + " ms");
    }
  }
  for (const auto& [edge, count] : report.undeclared) {
    // `cause -> participant -> event`: a node of its own, since no step is declared for it.
    const auto first = edge.find(" -> ");
    const auto second = edge.rfind(" -> ");
    const auto cause = edge.substr(0, first);
    const auto participant = edge.substr(first + 4, second - first - 4) + " (undeclared)";
    if (std::ranges::find(drawing.nodes, participant, &quadrille::graph::Node::id) == drawing.nodes.end())
      drawing.nodes.push_back({participant, participant, "", quadrille::graph::Kind::outside});
    for (const auto& sender : senders_of(report, graph, cause, drawing)) {
      quadrille::graph::add_orchestrator_step(graph, saga, sender, drawing);
      if (std::ranges::count(drawing.nodes, sender, &quadrille::graph::Node::id) > 0)
        drawing.edges.push_back({sender,
                                 participant,
                                 {cause + " / " + edge.substr(second + 4), std::to_string(count) + " times"},
                                 quadrille::graph::Line::undeclared});
    }
  }
  return drawing;
}

}  // namespace quadrille::conform
