#pragma once

#include "unit/simulation/cast.hpp"
#include "unit/simulation/decision.hpp"
#include "unit/simulation/flaw.hpp"
#include "unit/simulation/outcome.hpp"

#include <cstdint>

namespace simulation {

/// One run of a schedule: the decisions, then everybody is well again and time goes on until nothing is left to do.
/// The same seed, schedule and flaw are the same run.
[[nodiscard]] Outcome simulate(Cast& cast, std::uint64_t seed, const Schedule& schedule, Flaw flaw = Flaw::none);

}  // namespace simulation
