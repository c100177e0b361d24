#pragma once

#include "testing/world.hpp"

#include <cstdint>

namespace simulation {

/// The settings of a run. Seed 1 has those of production, except that each step counts as quick from the start. Any
/// other seed changes some of the engine's constants, and decides which decisions finish in time.
[[nodiscard]] quadrille::testing::World::Settings settings_of(std::uint64_t seed);

}  // namespace simulation
