#pragma once

#include "checker/asyncapi/observe/facts.hpp"
#include "jetstream/server_api.hpp"

namespace quadrille::observe {

/// Whether the server says that it has no contract registry.
[[nodiscard]] bool lacks_contracts(const jetstream::ServerApi& api);

/// The streams of a server that has no Quadrille system, without buckets and without copies of other streams in the
/// list. Nothing if it has a system, or does not say. Throws as read_server() does.
[[nodiscard]] std::optional<std::vector<std::string>> foreign_streams(const jetstream::ServerApi& api);

/// Lists streams and consumers, and gets a bounded number of single messages. None of these requests creates a consumer
/// or changes one. Throws std::runtime_error if the streams cannot be listed.
[[nodiscard]] Facts read_server(const jetstream::ServerApi& api);

}  // namespace quadrille::observe
