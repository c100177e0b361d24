#pragma once

#include <string>
#include <vector>

namespace quadrille::graph {

/// Runs `dot -Tjson0` once for all graphs, and returns the result of each. With `cached`, it may reuse a run. Throws
/// std::runtime_error if Graphviz is missing, fails or takes more than a minute. Thread-safe.
[[nodiscard]] std::vector<std::string> run_graphviz(const std::vector<std::string>& sources, bool cached);

}  // namespace quadrille::graph
