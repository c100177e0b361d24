#include "graph/folding.hpp"

#include "contract/later_results.hpp"
#include "core/short_name.hpp"
#include "core/time_text.hpp"
#include "history/generated_steps.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::graph {
namespace {

using history::Generated;

Mark generated_mark(const checker::Graph& graph, checker::Graph::Node node, const Generated& origin) {
  const auto& first = graph.step(origin.first);
  const auto& written = graph.step(origin.written);
  const auto* finisher = contract::finisher_of(*graph.model().find_participant(written.participant), written);
  const auto late_success = finisher == nullptr ? v1::OrWaits::LATE_SUCCESS_UNSPECIFIED : finisher->late_success;
  Node mark{graph.label(origin.first), "on " + short_name(first.input), "", Kind::mark};
  if (origin.role == Generated::Role::notice) {
    mark.subtitle = "webhook, if " + short_name(written.pending);
    mark.side = Side::beside;
    return {mark, origin.written};
  }
  if (origin.role == Generated::Role::late_result) {
    const auto compensation = history::compensation_of(graph, written);
    mark.title = "late " + short_name(written.emits().front());
    const bool is_undone = compensation >= 0 || late_success == v1::OrWaits::UNDONE;
    mark.subtitle = is_undone ? "is undone, nothing follows" : "is parked for an operator";
    if (compensation < 0 && late_success == v1::OrWaits::LATE_SUCCESS_UNSPECIFIED)
      mark.subtitle = "is undone or parked";
    mark.side = Side::below;
    return {mark, compensation < 0 ? origin.written : compensation};
  }
  if (first.timeout) mark.title = "after " + duration_text(first.timeout->after);
  mark.subtitle = "unless " + written.name + " decided";
  if (finisher != nullptr && contract::is_irreversible(*finisher))
    mark.subtitle = "if " + written.name + " can be withdrawn";
  if (node != origin.first) mark.folded = {graph.label(node)};
  return {mark, graph.next(node).front()};
}

/// Lets the edge of a generated step begin at its mark, or at the step whose result it brings.
void move_edge(const checker::Graph& graph, const Generated& origin, Edge& edge) {
  const bool is_own = origin.role == Generated::Role::notice || origin.role == Generated::Role::close_cancel;
  edge.folded = {std::exchange(edge.from, graph.label(is_own ? origin.written : origin.first))};
  if (is_own || edge.line != Line::failure) return;
  edge.labels.clear();
  if (origin.role == Generated::Role::timeout) edge.line = Line::timer;
}

}  // namespace

std::vector<Mark> marks_of(const checker::Graph& graph, const checker::SagaView& saga) {
  std::vector<Mark> marks;
  for (const auto node : in_flow_order(graph, saga)) {
    const auto& step = graph.step(node);
    const auto origin = history::generated(graph, node);
    if (origin && origin->role != Generated::Role::close_cancel) {
      // A request and its refusal share one mark, and the refusal comes later.
      std::erase_if(marks, [&](const Mark& mark) { return mark.node.id == graph.label(origin->first); });
      marks.push_back(generated_mark(graph, node, *origin));
    } else if (step.start == contract::Start::command && !graph.model().find_participant(step.participant)->external) {
      marks.push_back({{graph.label(node) + " command", "on " + short_name(step.input), "", Kind::mark}, node});
      marks.back().node.folded = {graph.label(node)};
    }
  }
  return marks;
}

Drawing folded(const checker::Graph& graph, const checker::SagaView& saga, const Drawing& steps) {
  std::map<std::string, Generated> origins;
  std::set<std::string> awaited;
  for (const auto node : saga.nodes) {
    if (auto origin = history::generated(graph, node)) origins.emplace(graph.label(node), std::move(*origin));
    if (graph.is_awaited(node)) awaited.insert(graph.label(node));
  }
  Drawing drawing{steps.title, {}, {}};
  for (auto edge : steps.edges) {
    const auto to = origins.find(edge.to);
    const auto from = origins.find(edge.from);
    if (to != origins.end() && edge.cycle != Cycle::none && to->second.role != Generated::Role::notice) return steps;
    if (to != origins.end() || (from != origins.end() && edge.to == "anybody")) continue;
    if (from != origins.end()) move_edge(graph, from->second, edge);
    if (awaited.contains(edge.to)) edge.labels.emplace_back("opens the wait");
    const auto same = std::ranges::find_if(drawing.edges, [&](const Edge& other) {
      return other.from == edge.from && other.to == edge.to && other.labels == edge.labels;
    });
    if (same == drawing.edges.end() || edge.folded.empty())
      drawing.edges.push_back(std::move(edge));
    else
      same->folded = edge.folded;
  }
  for (const auto& node : steps.nodes)
    if (!origins.contains(node.id) && node.kind != Kind::outside) drawing.nodes.push_back(node);
  for (auto& [mark, target] : marks_of(graph, saga)) {
    if (graph.is_step(target)) {
      // An orchestrator is one box, which takes all of its commands.
      const auto box = graph.conducts(target) ? drawing.nodes.begin()
                                              : std::ranges::find(drawing.nodes, graph.label(target), &Node::id);
      if (box == drawing.nodes.end()) continue;
      if (const auto origin = origins.find(mark.id); origin != origins.end())
        add_remark(*box, origin->second.role == Generated::Role::notice ? "may wait" : "may withdraw if pending");
      drawing.edges.push_back({mark.id, box->id, {}});
    }
    drawing.nodes.push_back(std::move(mark));
  }
  add_outside_nodes(drawing);
  // A step can serve several sagas, and this one may lack the step that an edge was moved to.
  const auto has_start = [&](const Edge& edge) { return std::ranges::contains(drawing.nodes, edge.from, &Node::id); };
  return std::ranges::all_of(drawing.edges, has_start) ? drawing : steps;
}

}  // namespace quadrille::graph
