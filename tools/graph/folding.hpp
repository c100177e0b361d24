#pragma once

#include "graph/drawing.hpp"

/// Shows a saga as its author wrote it: generated steps are folded into marks.
namespace quadrille::graph {

/// Something that comes from outside the flow of events: a command, a webhook, the timeout or a late result.
struct Mark {
  Node node;                    ///< has the id of the generated step that it replaces, if any
  checker::Graph::Node target;  ///< the step that it runs, or the pivot's failure that it causes
};

[[nodiscard]] std::vector<Mark> marks_of(const checker::Graph& graph, const checker::SagaView& saga);

/// Adds the marks to a drawing of the saga's steps, and removes the generated steps. Its loops must be marked: if one
/// would be lost, the drawing is returned as it is.
[[nodiscard]] Drawing folded(const checker::Graph& graph, const checker::SagaView& saga, const Drawing& steps);

}  // namespace quadrille::graph
