#pragma once

#include "replay/rerun/effect_comparison.hpp"
#include "replay/rerun/plan.hpp"

#include <set>
#include <string>

namespace quadrille::rerun {

/// A timer step that a run now makes due at another time, while the rerun does not run it then. Empty if there is none.
///
/// A rerun keeps the recorded order. An order that expired after 15 minutes therefore still expires then, although its
/// step now allows an hour. `armed` are the timer steps that the run has armed.
[[nodiscard]] std::string retimed_timer(const Plan& plan, const EffectComparison& effects,
                                        const std::set<std::string>& armed);

}  // namespace quadrille::rerun
