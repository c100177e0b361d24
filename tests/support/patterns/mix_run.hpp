#pragma once

#include "ports/store.hpp"
#include "support/patterns/mix_features.hpp"
#include "support/patterns/random_mix.hpp"

namespace patterns {

struct MixResult {
  std::string refusal;  ///< the findings of `check --strict`; such a contract does not run
  std::vector<std::string> violations;
  FeaturesByOrder features;
  std::string diary;  ///< the events, calls, notices and restarts, in their order
};

/// Runs overlapping sagas in virtual time, and audits them. The same mix always has the same result. `database` has
/// the tables of `mix_schema`, and keeps no row.
[[nodiscard]] MixResult run_mix(const RandomMix& mix, quadrille::Store& database);

}  // namespace patterns
