#pragma once

#include "checker/saga_flow.hpp"

/// What the runtime's four rules (framework/docs/guides/steps.md) guarantee without an option in the contract.
namespace quadrille::checker {

/// Rule 4: each event of the step ends the saga, so it runs at most once, and not after its participant's other ends.
[[nodiscard]] bool ends_saga_once(const SagaFlow& saga, Graph::Node step);

/// Rules 2 and 3: the compensation may come early, twice or without its step, although it lacks `null_safe`.
/// That holds if it undoes one run of one step on its own aggregate. In other cases the runtime needs the option.
[[nodiscard]] bool is_safe_by_the_rules(const SagaFlow& saga, Graph::Node compensation);

}  // namespace quadrille::checker
