#pragma once

#include "graph/drawing.hpp"

namespace quadrille::graph {

/// The commanded steps of an orchestrated saga in a line, each with its compensation beside it. The orchestrator
/// appears only as the start. Empty if the saga is not orchestrated.
[[nodiscard]] std::optional<Drawing> draw_orchestrated(const checker::Graph& graph, const checker::SagaView& saga);

}  // namespace quadrille::graph
