#pragma once

#include "contract/model.hpp"

#include <algorithm>
#include <string_view>

namespace quadrille::contract {

/// The step emits this event once per item. The items of all its repeated fields form one fan-out.
[[nodiscard]] inline bool is_item_of(const Step& step, std::string_view event) {
  return std::ranges::any_of(
      step.outcomes, [&](const OutcomeGroup& group) { return group.repeated && group.events.front() == event; });
}

}  // namespace quadrille::contract
