#pragma once

#include "checker/asyncapi/observe/flows.hpp"

namespace quadrille::observe {

/// Groups the sampled messages into sagas, and adds what their order shows: the likely senders of messages that name
/// none, and the effects of received messages.
void add_guesses(const std::vector<Sighting>& sightings, Flows& flows);

/// The pairs in which the later type's sender consumes the earlier type. Both are places in `types`.
[[nodiscard]] std::set<std::pair<std::size_t, std::size_t>> consumed_pairs(const Flows& flows,
                                                                           const std::vector<std::string>& types);

}  // namespace quadrille::observe
