#pragma once

#include "jetstream/server_api.hpp"
#include "ports/broker.hpp"

#include <functional>

namespace quadrille::deploy {

/// Throws Error(stop) if a limit that NATS announces leaves no room for the topology.
void require_room(const jetstream::ServerApi& api, const Topology& wanted);

/// Raises the number of partitions and streams to that of `wanted.layout` while participants run. With several streams,
/// publishing pauses while the subjects move, so call continue_in_worker_process() first. Safe to repeat.
/// Throws Error(stop), with nothing changed, if a limit or permission forbids the change, or if consumers make no
/// progress for `patience`.
void repartition(const jetstream::ServerApi& api, Broker& broker, const Topology& wanted, std::chrono::seconds patience,
                 const std::function<void(const std::string&)>& progress);

}  // namespace quadrille::deploy
