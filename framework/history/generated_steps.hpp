#pragma once

#include "history/graph.hpp"

namespace quadrille::history {

/// A contract::StepOrigin whose steps are nodes of a graph.
struct Generated {
  using Role = contract::StepOrigin::Role;
  Role role;
  Graph::Node first;
  Graph::Node written;
  std::string name;
};

/// Empty for an event, and for a step that the author wrote.
[[nodiscard]] inline std::optional<Generated> generated(const Graph& graph, Graph::Node node) {
  if (!graph.is_step(node)) return {};
  const auto& origin = graph.step(node).origin;
  if (!origin) return {};
  const auto node_of = [&](const contract::StepName& step) { return graph.step_of(step.service, step.name); };
  return Generated{origin->role, node_of(origin->first), node_of(origin->written), origin->name};
}

}  // namespace quadrille::history
