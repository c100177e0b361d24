#pragma once

#include "checker/load.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "quadrille/v1/registration.pb.h"

#include <string>
#include <vector>

namespace quadrille::deploy {

/// The contracts of the external participants, in the form in which other participants register theirs.
[[nodiscard]] std::vector<v1::Registration> external_contracts(const checker::Contracts& contracts);

/// Registers these contracts, and removes those of participants that are no longer external. `only` can name a single
/// participant. The contract registry must exist. Throws Error.
void register_external(const jetstream::JetStreamSettings& settings, const checker::Contracts& contracts,
                       const std::string& only = {});

/// Does nothing if the participant is not registered as external. Throws Error.
void unregister_external(const jetstream::JetStreamSettings& settings, const std::string& participant);

}  // namespace quadrille::deploy
