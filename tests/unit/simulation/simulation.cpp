#include "unit/simulation/simulation.hpp"

#include "core/random.hpp"
#include "unit/simulation/shrink.hpp"
#include "unit/simulation/stage.hpp"

#include <cstdlib>
#include <exception>
#include <sstream>

namespace simulation {

std::optional<std::uint64_t> number_from(const char* variable) {
  const char* given = std::getenv(variable);
  return given == nullptr ? std::nullopt : std::optional<std::uint64_t>(std::strtoull(given, nullptr, 10));
}

std::string told(std::uint64_t seed, const Schedule& schedule, const Outcome& outcome, const Roster& roster) {
  std::ostringstream text;
  text << "QUADRILLE_SEED=" << seed << " reproduces it; " << schedule.size() << " decisions are enough:\n";
  for (const auto& decision : schedule) text << "  " << decision.text(roster) << "\n";
  for (const auto& finding : outcome.findings) text << "  => " << finding << "\n";
  return text.str();
}

Schedule smallest(SimulatedSystem& system, std::uint64_t seed, Flaw flaw) {
  return shrink(system.schedule(seed),
                [&](const Schedule& shorter) { return !simulate(system, seed, shorter, flaw).findings.empty(); });
}

Outcome simulate(SimulatedSystem& system, std::uint64_t seed, const Schedule& schedule, Flaw flaw) {
  const quadrille::SeededRandom random(seed);
  Stage stage(system, flaw, seed);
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
