#pragma once

#include <string>

namespace quadrille::telemetry {

/// Chooses the traces that have spans. Equal ratios choose the same traces in every process.
struct Sampler {
  bool follows_parent = true;  ///< the ratio applies only to traces that begin here
  double ratio = 1;

  /// Like next_traceparent(), with the sampled flag that this sampler decides.
  [[nodiscard]] std::string next(const std::string& parent) const;
  bool operator==(const Sampler&) const = default;
};

/// The sampler of this process, which its environment chooses. Thread-safe.
[[nodiscard]] Sampler sampler();
void set_sampler(Sampler chosen);

}  // namespace quadrille::telemetry
