#pragma once

#include "core/clock.hpp"
#include "postgres/session.hpp"

#include <nlohmann/json.hpp>

#include <chrono>

namespace quadrille::tracker {

/// {"from", "step_seconds", "started": [...], "completed": [...], "cancelled": [...], "stuck": [...]}: the counts for
/// 60 equal intervals, of which the last contains `now`. A stuck saga counts at the time it became stuck, while it
/// still is.
[[nodiscard]] nlohmann::ordered_json trend(postgres::Pool& pool, TimePoint now, std::chrono::minutes range);

}  // namespace quadrille::tracker
