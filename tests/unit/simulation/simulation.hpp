#pragma once

#include "unit/simulation/cast.hpp"
#include "unit/simulation/decision.hpp"
#include "unit/simulation/flaw.hpp"
#include "unit/simulation/outcome.hpp"

#include <cstdint>

namespace simulation {

/// One run of a schedule: the decisions, then everybody is well again and time goes on until nothing is left to do.
/// The same seed, schedule and flaw are the same run.
[[nodiscard]] Outcome simulate(SimulatedSystem& system, std::uint64_t seed, const Schedule& schedule, Flaw flaw = Flaw::none);
/// The smallest schedule that fails as the random one of this seed does.
[[nodiscard]] Schedule smallest(SimulatedSystem& system, std::uint64_t seed, Flaw flaw);
/// The report of a failed run.
[[nodiscard]] std::string told(std::uint64_t seed, const Schedule& schedule, const Outcome& outcome,
                               const Roster& roster = shop_roster(true));
/// The value of an environment variable, such as QUADRILLE_SEED.
[[nodiscard]] std::optional<std::uint64_t> number_from(const char* variable);

}  // namespace simulation
