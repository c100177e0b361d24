#pragma once

#include "checker/asyncapi/observe/causes.hpp"
#include "checker/asyncapi/observe/flows.hpp"

namespace quadrille::observe {

/// Groups the sampled messages into sagas, and adds what their order shows: the likely senders of messages that name
/// none, and the effects of received messages.
void add_guesses(const std::vector<Sighting>& sightings, Flows& flows);

/// What the senders show about pairs of types, which are places in `types`.
[[nodiscard]] std::map<TypePair, Evidence> evidence_of_senders(const Flows& flows,
                                                               const std::vector<std::string>& types);

}  // namespace quadrille::observe
