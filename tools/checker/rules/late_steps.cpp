#include "checker/rules.hpp"

#include <algorithm>

namespace quadrille::checker {
namespace {

/// The first step with an effect that the command leads to without asking a pivot; -1 if there is none.
Graph::Node effect_of_command(const SagaFlow& saga, Graph::Node command, bool only_compensatable) {
  const auto& graph = saga.graph();
  const auto pivots = saga.steps_of(v1::PIVOT);
  const auto is_stop = [&](Graph::Node node) {
    return saga.outside(node) || saga.saga().is_end(node) ||
           std::ranges::any_of(pivots, [&](Graph::Node pivot) { return saga.settled_by(pivot, node); });
  };
  const auto has_effect = [&](Graph::Node node) {
    if (!graph.is_step(node)) return false;
    const auto kind = graph.step(node).kind;
    return kind == v1::COMPENSATABLE || (!only_compensatable && (kind == v1::RETRIABLE || kind == v1::COMPENSATION));
  };
  if (is_stop(command)) return -1;
  const auto way = graph.path({command}, has_effect, is_stop);
  return way.empty() ? -1 : way.back();
}

/// A way to `target` on a branch beside the command, after which the command's wait is still open.
std::vector<Graph::Node> way_past_the_wait(const SagaFlow& saga, Graph::Node command, Graph::Node target) {
  const auto& graph = saga.graph();
  const auto& waiting = graph.step(command);
  const auto closes = [&](Graph::Node node) {
    if (graph.is_step(node)) return node == command || graph.step(node).is_rival_of(waiting);
    return graph.event(node).is_end() && graph.event(node).context == waiting.participant;
  };
  for (const auto split : saga.saga().nodes) {
    if (!saga.reaches(split, command) || !saga.reaches(split, target)) continue;
    const auto branches = simultaneous(graph, split);
    for (const auto& other : branches) {
      auto from = other;
      std::erase_if(from, [&](Graph::Node node) { return saga.outside(node) || closes(node); });
      const auto way = branches.size() < 2 ? std::vector<Graph::Node>() : saga.way_without(from, target, closes);
      if (way.empty()) continue;
      const auto loses = [&](Graph::Node node) {
        return saga.outside(node) || saga.saga().is_end(node) || std::ranges::any_of(way, [&](Graph::Node taken) {
                 return taken == node ||
                        (graph.is_step(taken) && graph.is_step(node) && saga.settle_each_other(taken, node));
               });
      };
      for (auto own : branches) {
        std::erase_if(own, loses);
        if (std::ranges::find_first_of(own, other) == own.end() && !saga.way_without(own, command, loses).empty())
          return way;
      }
    }
  }
  return {};
}

/// QDR167
void command_that_comes_too_late(const Context& context, const SagaFlow& saga, Graph::Node command) {
  const auto& graph = context.graph;
  if (std::ranges::any_of(context.findings, [&](const Finding& finding) {
        return finding.code == "QDR133" && std::ranges::count(finding.about, graph.full_name(command)) > 0;
      }))
    return;
  auto targets = saga.steps_of(v1::PIVOT);
  for (const auto event : saga.events())
    if (saga.saga().is_end(event) && graph.event(event).is_end()) targets.push_back(event);
  for (const auto target : targets) {
    const auto effect = effect_of_command(saga, command, graph.is_step(target));
    const auto way = effect < 0 ? std::vector<Graph::Node>() : way_past_the_wait(saga, command, target);
    if (way.empty()) continue;
    const auto& waiting = graph.step(command);
    const auto closer = std::ranges::find_if(
        way, [&](Graph::Node node) { return graph.is_step(node) && graph.step(node).service == waiting.service; });
    context.add("QDR167", Severity::warning, {command, target},
                "command " + graph.label(command) + " is still accepted after " +
                    (graph.is_step(target) ? "pivot " : "the end ") + graph.label(target) + ", and " +
                    graph.label(effect) + " then has its effect",
                closer != way.end() ? "add settles: \"" + waiting.name + "\" to " + graph.step(*closer).name
                                    : "let " + waiting.participant + " take part in the decision with a step that " +
                                          "names " + waiting.name + " in its settles",
                stations(graph, way), saga.saga().name);
    return;
  }
}

}  // namespace

void check_late_steps(const Context& context) {
  const auto& graph = context.graph;
  for (const auto& saga : context.sagas)
    for (const auto node : saga.steps()) {
      if (graph.conducts(node) || graph.model().find_participant(graph.step(node).participant)->external) continue;
      if (graph.is_awaited(node)) command_that_comes_too_late(context, saga, node);
    }
}

}  // namespace quadrille::checker
