#pragma once

#include "history/rule_plan.hpp"

namespace quadrille::history {

/// Whether a recorded run that `ruling` forbids, such as an external participant's, turns its saga both ways by this
/// event. An order that is both shipped and cancelled needs an operator. Any other event may handle a late arrival on
/// purpose.
[[nodiscard]] bool is_contradiction(const RulePlan& plans, const contract::Step& step, const Ruling& ruling,
                                    const contract::EventType& event);

}  // namespace quadrille::history
