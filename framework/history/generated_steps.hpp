#pragma once

#include "history/graph.hpp"

namespace quadrille::history {

/// What a step stands for that the option `timeout`, `cancel` or `or_waits` has generated.
struct Generated {
  enum class Role { timeout, cancel, close_cancel, notice, late_result };
  Role role;
  Graph::Node first;    ///< the timer or command step that asks this one to refuse, or else the step itself
  Graph::Node written;  ///< the author's step that it concerns: the pivot, or the step that waits
  std::string name;     ///< for a sentence, such as "the webhook PaymentNotice"
};

/// Empty for an event, and for a step that the author wrote. Registered contracts have only the expansion of the
/// options, so a generated step is recognised by its declaration.
[[nodiscard]] std::optional<Generated> generated(const Graph& graph, Graph::Node node);

}  // namespace quadrille::history
