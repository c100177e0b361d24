#pragma once

#include "jetstream/connection.hpp"
#include "ports/broker.hpp"

namespace quadrille::jetstream {

/// Call this before creating a stream of `topology`. Throws Error(stop) if the event stream is missing from this
/// JetStream domain and exists in another reachable one. Servers without a domain always pass.
void check_domain(const Connection& connection, const Topology& topology);

}  // namespace quadrille::jetstream
