#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// True if the timer's wait is over once `step`, of the same participant, has recorded `event`. The runtime then
/// cancels the timer, or does not arm it.
[[nodiscard]] bool ends_wait(const Model& model, const Step& timer, const Step& step, const EventType& event);

}  // namespace quadrille::contract
