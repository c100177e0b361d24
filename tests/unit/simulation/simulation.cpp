#include "unit/simulation/simulation.hpp"

#include "core/random.hpp"
#include "unit/simulation/stage.hpp"
#include "unit/simulation/variation.hpp"

#include <exception>

namespace simulation {

Outcome simulate(Cast& cast, std::uint64_t seed, const Schedule& schedule, Flaw flaw) {
  const quadrille::SeededRandom random(seed);
  Stage stage(cast, flaw, settings_of(seed));
  try {
    for (const auto& decision : schedule) {
      stage.perform(decision);
      if (!stage.history().findings.empty()) break;
    }
    stage.come_to_rest();
  } catch (const std::exception& error) {
    stage.history().find(error.what());
  }
  return stage.outcome();
}

}  // namespace simulation
