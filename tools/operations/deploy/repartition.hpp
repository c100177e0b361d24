#pragma once

#include "jetstream/server_api.hpp"
#include "ports/broker.hpp"

#include <functional>

namespace quadrille::deploy {

/// Raises the number of partitions and streams to that of `wanted.layout` while participants run. Publishing pauses
/// until every consumer has caught up, so no key has unhandled events in two places. Safe to repeat after an
/// interruption. Throws Error(stop), with publishing resumed, if consumers make no progress for `patience`.
void repartition(const jetstream::ServerApi& api, const Topology& wanted, std::chrono::seconds patience,
                 const std::function<void(const std::string&)>& progress);

}  // namespace quadrille::deploy
