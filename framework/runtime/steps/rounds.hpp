#pragma once

#include "core/scope.hpp"
#include "runtime/steps/part.hpp"

namespace quadrille::runtime {

/// Throws Error(park) if the step's loop has come round again after its bound.
[[nodiscard]] Step::Round round_of(const PlannedStep& step, const Scope& scope);

/// The scope of the events that the step has returned. Throws Error(park) if they begin a round beyond the bound.
[[nodiscard]] Scope scope_after(const PlannedStep& step, Scope scope, const std::multiset<std::string>& events);

/// The scope in which the next round of each loop is its last. `bounds` are by the loop's name.
[[nodiscard]] Scope in_last_rounds(Scope scope, const std::map<std::string, std::uint32_t>& bounds);

}  // namespace quadrille::runtime
