#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// Validates the option `finishes`, and gives each such step the rivals of the step that it finishes. The events that
/// are no results decide nothing. It runs after resolve_identities().
void resolve_later_results(Participant& participant, Reading& reading);

/// The step that brings the result of `step`; nullptr if that cannot finish later.
[[nodiscard]] const Step* finisher_of(const Participant& participant, const Step& step);
/// The step whose late success `step` undoes; nullptr for any other step.
[[nodiscard]] const Step* late_step_of(const Participant& participant, const Step& step);
/// Whether the wait that `finisher` ends may otherwise end only by a withdrawal that the provider has confirmed. A
/// pivot that does not declare `late_success` counts as irreversible.
[[nodiscard]] bool is_irreversible(const Step& finisher);

}  // namespace quadrille::contract
