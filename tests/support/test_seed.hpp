#pragma once

#include <cstdint>
#include <cstdlib>
#include <iostream>

namespace quadrille {

/// The number all randomness of a test comes from: QUADRILLE_SEED, or a fixed one; printed, so that a failure can be
/// had again.
inline std::uint64_t test_seed(std::uint64_t usual) {
  const char* given = std::getenv("QUADRILLE_SEED");
  const auto seed = given == nullptr ? usual : std::strtoull(given, nullptr, 10);
  std::cout << "seed " << seed << " (QUADRILLE_SEED=" << seed << " has it again)" << std::endl;
  return seed;
}

}  // namespace quadrille
