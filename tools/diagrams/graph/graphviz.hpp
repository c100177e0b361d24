#pragma once

#include <string>

namespace quadrille::graph {

/// Runs `dot -Tjson0` on a graph, or returns a cached result. Throws std::runtime_error if Graphviz is missing, fails
/// or takes more than a minute. Thread-safe.
[[nodiscard]] std::string run_graphviz(const std::string& source);

}  // namespace quadrille::graph
