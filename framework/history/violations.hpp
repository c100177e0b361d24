#pragma once

#include "history/instances.hpp"

namespace quadrille::history {

/// A way in which one saga's events depart from its contract.
struct Violation {
  const char* code = "";  ///< of the checker's rule book
  bool is_error = false;
  bool needs_operator = false;  ///< the saga has gone both ways or has doubled an effect, so it is STUCK
  std::string what;
  std::string hint;
  std::vector<Graph::Node> about;
};

/// `conform`, the tracker, `debug` and the test kit all report these.
[[nodiscard]] std::vector<Violation> violations(const Declared& declared, const Instance& instance);

}  // namespace quadrille::history
