// QDR163: designs in which a saga would free the money of a payout that is still on its way.
#include "checker/rules/waiting_pivots.hpp"

#include "contract/cpp_names.hpp"
#include "contract/later_results.hpp"

#include <algorithm>

namespace quadrille::checker {
namespace {

/// A pivot with `or_waits`, and the step that brings its result.
struct WaitingPivot {
  const SagaFlow& saga;
  Graph::Node pivot;
  Graph::Node finisher;

  [[nodiscard]] bool is_own(Graph::Node node) const { return node == pivot || node == finisher; }
  [[nodiscard]] bool is_rival(Graph::Node node) const {
    if (!saga.graph().is_step(node) || is_own(node)) return false;
    return saga.settle_each_other(pivot, node) || saga.settle_each_other(finisher, node);
  }
};

void require_late_success(const Context& context, const WaitingPivot& wait) {
  const auto& graph = context.graph;
  if (graph.step(wait.finisher).late_success != v1::OrWaits::LATE_SUCCESS_UNSPECIFIED) return;
  const auto& name = graph.step(wait.pivot).name;
  for (const auto rival : wait.saga.steps()) {
    const auto ends_wait = [&](Graph::Node event) { return wins_with(graph, rival, event); };
    if (!wait.is_rival(rival) || std::ranges::none_of(graph.next(rival), ends_wait)) continue;
    return context.add("QDR163", Severity::error, {wait.pivot, rival},
                       graph.label(rival) + " can end the wait of the pivot " + name +
                           " while its result is on its way, and no late_success says what happens then",
                       "add late_success to its or_waits: UNDONE if undo_late_" + contract::snake_case(name) +
                           " can reverse it, PARKED if an operator can, or IRREVERSIBLE, as for a payout",
                       {}, wait.saga.saga().name);
  }
}

/// The events and timers from which the saga goes on while the wait stays open.
std::vector<Graph::Node> beside_the_wait(const Graph& graph, const WaitingPivot& wait) {
  std::vector nodes{graph.event_node(graph.step(wait.pivot).pending)};
  for (const auto timer : graph.next(wait.pivot))
    if (graph.is_step(timer) && !wait.is_rival(timer)) nodes.push_back(timer);
  for (const auto rival : wait.saga.steps()) {
    if (!wait.is_rival(rival)) continue;
    for (const auto event : graph.next(rival))
      if (!graph.is_step(event) && !wins_with(graph, rival, event)) nodes.push_back(event);
  }
  return nodes;
}

/// Only the decision of a rival withdraws the payment, and makes its success a late one.
void forbid_cancelling_beside_the_wait(const Context& context, const WaitingPivot& wait) {
  const auto& graph = context.graph;
  const auto& pivot = graph.step(wait.pivot);
  const auto starts = beside_the_wait(graph, wait);
  const auto is_in_the_race = [&](Graph::Node node) { return wait.is_own(node) || wait.is_rival(node); };
  for (const auto end : wait.saga.saga().undone) {
    if (!graph.event(end).is_end()) continue;  // an operator decides
    const auto way = wait.saga.way_without(starts, end, is_in_the_race);
    if (way.empty()) continue;
    return context.add("QDR163", Severity::error, {wait.pivot, way.front()},
                       graph.label(way.front()) + " leads to " + graph.label(end) + " while the pivot " + pivot.name +
                           " still waits for its result, which can then succeed too",
                       "cancel through a step of " + pivot.participant + " with settles: \"" + pivot.name +
                           "\" that is no OBSERVER, and does not leave its event open",
                       stations(graph, way), wait.saga.saga().name);
  }
}

}  // namespace

void check_waiting_pivots(const Context& context, const SagaFlow& saga) {
  const auto& graph = context.graph;
  for (const auto pivot : saga.steps_of(v1::PIVOT)) {
    const auto& step = graph.step(pivot);
    const auto* finisher = contract::finisher_of(*graph.model().find_participant(step.participant), step);
    if (finisher == nullptr) continue;
    const WaitingPivot wait{saga, pivot, graph.step_node(*finisher)};
    require_late_success(context, wait);
    forbid_cancelling_beside_the_wait(context, wait);
  }
}

}  // namespace quadrille::checker
