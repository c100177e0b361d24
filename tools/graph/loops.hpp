#pragma once

#include "graph/scenario.hpp"

namespace quadrille::graph {

/// It counts the rounds of a loop.
[[nodiscard]] bool is_bounded(const contract::Step& step);

/// Finds where a scenario goes round a bounded loop: from the first word of the step that another round would begin
/// with, to the one that would begin it.
void mark_loops(const checker::Graph& graph, const checker::SagaView& saga, std::vector<Beat>& beats);

}  // namespace quadrille::graph
