#pragma once

#include "graph/report/report.hpp"

#include <nlohmann/json_fwd.hpp>

namespace quadrille::report {

/// What the page shows. Participants, steps and events name each other by their places in the lists.
[[nodiscard]] nlohmann::json model_of(const Report& input);

}  // namespace quadrille::report
