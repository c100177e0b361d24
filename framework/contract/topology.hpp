#pragma once

#include "contract/model.hpp"
#include "ports/broker.hpp"

#include <chrono>

namespace quadrille::contract {

/// How long the broker waits for an acknowledgement before it delivers again.
inline constexpr std::chrono::milliseconds usual_ack_wait{10'000};

/// What a participant's contract asks of the broker: the stream, and a durable for each context it hears and lane.
[[nodiscard]] Topology topology_of(const Participant& participant, Layout layout = {});

/// Returns a deployed consumer's filter, or an empty text.
using FilterOf = std::function<std::string(const std::string& consumer)>;

/// Where the deployment has one partition, a participant that has consumers for 16 keeps them: programs of earlier
/// releases and in other languages expect these. One that has no consumers yet gets the partitions of `if_new`,
/// or 16 if it is external.
[[nodiscard]] Topology topology_of(const Participant& participant, Layout layout, const FilterOf& filter_of,
                                   Layout if_new = initial_layout);

}  // namespace quadrille::contract
