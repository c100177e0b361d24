#pragma once

#include "checker/finding.hpp"

namespace quadrille::checker {

/// The warnings about designs that lose, double or stall work when their steps rely on the four rules. The generated
/// base class refuses these. The model may be a part of a system.
[[nodiscard]] std::vector<Finding> unsound_designs(const contract::Model& model);

}  // namespace quadrille::checker
