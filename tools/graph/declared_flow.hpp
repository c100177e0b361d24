#pragma once

#include "graph/drawing.hpp"

/// The picture of a saga on which the console and `conform` show traffic.
namespace quadrille::graph {

/// Its steps with their loops marked, or the commanded steps if it is orchestrated.
[[nodiscard]] Drawing draw_declared_flow(const checker::Graph& graph, const checker::SagaView& saga);

struct Emission {
  checker::Graph::Node step;
  checker::Graph::Node event;
};

/// What counts as traffic on an edge of that picture.
[[nodiscard]] std::vector<Emission> emissions(const checker::Graph& graph, const Edge& edge);

/// The picture of an orchestrated saga leaves out the orchestrator's own steps. This adds the one with this id, if it
/// is missing, beside the step whose reply it takes.
void add_orchestrator_step(const checker::Graph& graph, const checker::SagaView& saga, const std::string& id,
                           Drawing& drawing);

}  // namespace quadrille::graph
