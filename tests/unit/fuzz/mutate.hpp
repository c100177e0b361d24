#pragma once

#include <random>
#include <string>
#include <vector>

namespace quadrille::fuzz {

/// One input made of another: bits turned, pieces lost, doubled, or taken from a third. `corpus` has an input at least.
[[nodiscard]] std::string mutated(const std::vector<std::string>& corpus, std::mt19937_64& random);

}  // namespace quadrille::fuzz
