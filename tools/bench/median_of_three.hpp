#pragma once

#include <algorithm>
#include <array>

namespace quadrille::bench {

/// Calls `measure` three times and returns the median of its results.
template <class Measure>
double median_of_three(const Measure& measure) {
  std::array<double, 3> results{measure(), measure(), measure()};
  std::ranges::sort(results);
  return results[1];
}

}  // namespace quadrille::bench
