#pragma once

#include "graph/report/report.hpp"

#include <nlohmann/json_fwd.hpp>

namespace quadrille::report {

/// Draws every view. Adds the pictures to the result of model_of(), and their numbers to its entries.
void add_pictures(const Report& input, nlohmann::json& model);

}  // namespace quadrille::report
