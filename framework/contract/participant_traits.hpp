#pragma once

#include "contract/model.hpp"

#include <algorithm>
#include <ranges>

namespace quadrille::contract {

/// Whether several sagas may work on one of the participant's aggregates, as orders do on an account.
[[nodiscard]] inline bool has_shared_aggregate(const Model& model, std::string_view participant) {
  return std::ranges::any_of(model.events | std::views::values,
                             [&](const EventType& type) { return type.shared && type.context == participant; });
}

/// Whether the participant emits no event, as a read model does. Nothing that it stores can then affect a saga.
[[nodiscard]] inline bool only_observes(const Model& model, std::string_view participant) {
  const auto* found = model.find_participant(participant);
  return found != nullptr && std::ranges::all_of(found->steps, [](const Step& step) { return step.emits().empty(); });
}

}  // namespace quadrille::contract
