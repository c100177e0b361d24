#include "checker/graph.hpp"

#include "contract/timers.hpp"

#include <algorithm>

namespace quadrille::checker {

std::vector<Station> stations(const Graph& graph, const std::vector<Graph::Node>& way) {
  std::vector<Station> all;
  for (const auto node : way) all.push_back({graph.label(node), graph.location(node)});
  return all;
}

std::vector<std::vector<Graph::Node>> simultaneous(const Graph& graph, Graph::Node node) {
  std::vector<std::vector<Graph::Node>> branches;
  if (!graph.is_step(node)) {
    for (const auto consumer : graph.next(node)) branches.push_back({consumer});
    return branches;
  }
  for (const auto& group : graph.step(node).outcomes) {
    std::vector<Graph::Node> choice;
    for (const auto& event : group.events) choice.push_back(graph.event_node(event));
    // An event after which no timer is armed has nothing beside it.
    if (graph.step(node).outcomes.size() == 1 && graph.next(node).size() > choice.size())
      std::erase_if(choice, [&](Graph::Node event) { return timers_after(graph, node, event).empty(); });
    branches.push_back(std::move(choice));
  }
  // Where a saga is orchestrated, one aggregate decides whether the answer or the clock came first.
  if (graph.conducts(node)) return branches;
  for (const auto follower : graph.next(node))
    if (graph.is_step(follower)) branches.push_back({follower});
  return branches;
}

std::vector<Graph::Node> timers_after(const Graph& graph, Graph::Node step, Graph::Node event) {
  std::vector<Graph::Node> timers;
  for (const auto timer : graph.next(step))
    if (graph.is_step(timer) &&
        !contract::ends_wait(graph.model(), graph.step(timer), graph.step(step), graph.event(event)))
      timers.push_back(timer);
  return timers;
}

bool begins_a_delay(const Graph& graph, Graph::Node event) {
  return std::ranges::all_of(graph.before(event), [&](Graph::Node step) {
    const auto goes_on = [&](Graph::Node node) {
      return !graph.is_step(node) && has_role(graph.event(node), v1::SagaRole::END_DONE);
    };
    return !graph.path(timers_after(graph, step, event), goes_on).empty();
  });
}

bool has_role(const contract::EventType& event, v1::SagaRole::Role role) { return event.has_role(role); }

bool ends_a_saga(const contract::EventType& event) {
  return has_role(event, v1::SagaRole::END_DONE) || has_role(event, v1::SagaRole::END_UNDONE) ||
         has_role(event, v1::SagaRole::END_STUCK);
}

bool has_effect(const contract::Step& step) { return step.kind != v1::QUERY && step.kind != v1::OBSERVER; }

bool can_fail(const Graph& graph, Graph::Node step) {
  return std::ranges::any_of(graph.next(step),
                             [&](Graph::Node node) { return !graph.is_step(node) && graph.event(node).failure; });
}

}  // namespace quadrille::checker
