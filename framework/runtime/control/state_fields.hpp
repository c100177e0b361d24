#pragma once

#include "quadrille/control/v1/history.pb.h"
#include "quadrille/participant.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quadrille::runtime {

/// An aggregate's state as a list of paths and values, such as `lines[2].sku` and `"pen"`.
struct StateFields {
  static constexpr std::size_t max_fields = 20'000;
  static constexpr std::size_t max_value_bytes = 1'000;

  std::vector<std::pair<std::string, std::string>> fields;
  bool cut = false;  ///< the state has more than max_fields
};

/// Empty if the state's type does not list its fields.
[[nodiscard]] std::optional<StateFields> fields_of(const Aggregate& aggregate);

/// Adds the fields of both states to `change`. If they exceed `max_bytes`, unchanged fields are omitted first.
void compare_states(const StateFields& before, const StateFields& after, std::size_t max_bytes,
                    control::v1::StateChange& change);

}  // namespace quadrille::runtime
