#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// Validates `key` and `continues` of each step, and infers them where the contract implies them. Only the
/// participant's own contract is used, so that the checker and the runtime agree.
void resolve_identities(Participant& participant, Reading& reading);

/// The field by which the step's input finds a wait: the input's key field, if the awaited events have an ordinary
/// field of that name. Empty if the input carries the aggregate's key.
[[nodiscard]] std::string correlation_field(const Model& model, const Step& step);

/// The field of a step's success that names its payment: the one that is marked so, or else the reference by which the
/// step's command finds its saga. Empty if the event has neither.
[[nodiscard]] std::string payment_field(const Model& model, const Step& step, const EventType& success);

/// The name of the function that reads the step's command.
[[nodiscard]] std::string reader_function(const Step& step);

/// A command that neither starts nor continues a saga.
[[nodiscard]] bool is_outside_sagas(const Model& model, const Step& step);

/// The two steps name their aggregates by fields of the same name.
[[nodiscard]] bool have_same_key(const Model& model, const Step& one, const Step& other);

/// The name under which the rounds of a step's loop are counted.
[[nodiscard]] std::string loop_name(const Step& step);

/// The saga that the step's `key` identifies, so that its independent starts share one saga id. The step is a command
/// that starts the saga, or a join of several of its START events. Empty for other steps.
[[nodiscard]] std::string saga_identified_by_key(const Model& model, const Step& step);
/// Stored: never change how it is derived.
[[nodiscard]] std::string saga_id_of_key(const std::string& saga, const std::string& value);

/// The state of a shared aggregate may add this field up: it is neither a reason nor the key of a step or a saga.
[[nodiscard]] bool may_be_summed(const Model& model, const EventType& event, const Field& field);

}  // namespace quadrille::contract
