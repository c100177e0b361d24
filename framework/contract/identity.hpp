#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// Validates `key` and `continues` of each step, and infers them where the contract implies them. Only the
/// participant's own contract is used, so that the checker and the runtime agree.
void resolve_identities(Participant& participant, Reading& reading);

/// The field by which the step's input finds a wait: the input's key field, if the awaited events have an ordinary
/// field of that name. Empty if the input carries the aggregate's key.
[[nodiscard]] std::string correlation_field(const Model& model, const Step& step);

/// A command that neither starts nor continues a saga.
[[nodiscard]] bool is_outside_sagas(const Model& model, const Step& step);

}  // namespace quadrille::contract
