#pragma once

#include "quadrille/testing/choreography.hpp"
#include "unit/simulation/decision.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace simulation {

/// What a run came to.
struct Outcome {
  std::vector<std::string> findings;  ///< empty: every rule was kept
  std::map<quadrille::testing::SagaState, std::size_t> sagas;
  std::size_t steps = 0;                ///< of participants, that were committed
  std::map<Act, std::size_t> faults{};  ///< that took effect
};

}  // namespace simulation
