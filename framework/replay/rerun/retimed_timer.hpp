#pragma once

#include "replay/rerun/effect_comparison.hpp"
#include "replay/rerun/plan.hpp"

#include <set>
#include <string>

namespace quadrille::rerun {

/// The names of the timer steps that a rerun has armed.
struct ArmedTimers {
  std::set<std::string> so_far;
  std::set<std::string> by_this_run{};
};

/// A timer step that a run now makes due at another time, while the rerun does not run it then. Empty if there is none.
///
/// A rerun keeps the recorded order. An order that expired after 15 minutes therefore still expires then, although its
/// step now allows an hour.
[[nodiscard]] std::string retimed_timer(const Plan& plan, const EffectComparison& effects, const ArmedTimers& armed);

}  // namespace quadrille::rerun
