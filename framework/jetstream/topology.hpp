#pragma once

#include "jetstream/connection.hpp"
#include "ports/broker.hpp"

#include <string>

namespace quadrille::jetstream {

/// Broker::ensure over JetStream's JSON API: an old client library cannot erase fields it does not know. Fills in where
/// each consumer began.
void ensure_topology(const Connection& connection, Topology& topology);

/// Creates the consumer on the stream that stores its filter, unless it exists, and returns the stream's name.
std::string ensure_external_consumer(const Connection& connection, const ConsumerSpec& consumer);

/// Broker::layout_or and Broker::filter_of.
[[nodiscard]] Layout deployed_layout(const Connection& connection, const std::string& stream, const Layout& otherwise);
[[nodiscard]] std::string deployed_filter(const Connection& connection, const std::string& stream,
                                          const std::string& consumer);

/// Makes a consumer again that was deleted, to begin where it did. Whether it was gone. Throws Error where the server
/// does not answer at once, or refuses it.
bool restore_consumer(const Connection& connection, const Topology& topology, const std::string& name);

}  // namespace quadrille::jetstream
