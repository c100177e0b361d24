#pragma once

#include "core/scope.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/part.hpp"

/// The hop limit stops a saga that runs in a cycle without a bound. A bounded loop has a limit of its own, so the hops
/// of its repeated rounds do not count. The attribute `hops` still includes them, because readers order events by it.
namespace quadrille::runtime {

/// Throws Error(park) if the hops that count have reached the limit.
void check_hop_limit(const Cause& cause, const Scope& scope, std::uint32_t max_hops);

/// `hops` and `before` belong to the step's cause, and `scope` to its events. If the step bounds a loop, the result
/// takes the round that has led back to it out of the count.
[[nodiscard]] Scope with_round_discounted(const PlannedStep& step, std::uint32_t hops, const Scope& before,
                                          Scope scope);

}  // namespace quadrille::runtime
