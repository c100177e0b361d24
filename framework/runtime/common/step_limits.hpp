#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

namespace quadrille::runtime {

/// Limits of one step in one instance.
struct StepLimit {
  std::uint32_t concurrency = 512;
  double rate = 0;  ///< starts per second; 0: unlimited
  std::chrono::milliseconds timeout = std::chrono::minutes(5);
  double total_rate = 0;  ///< like `rate`, but of all instances together
};

/// In place of a step name: the concurrency of all steps together.
inline constexpr const char* all_steps = "*";

/// By step name.
using StepLimits = std::map<std::string, StepLimit>;

}  // namespace quadrille::runtime
