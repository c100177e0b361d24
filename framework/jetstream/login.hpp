#pragma once

#include "jetstream/handles.hpp"
#include "jetstream/jetstream_broker.hpp"

namespace quadrille::jetstream {

/// Returns options with the servers, credentials and TLS settings. `settings` must outlive all connections that use
/// them: JWT and seed files are read at every login, so they can be rotated. Throws Error(stop) for an invalid setting.
[[nodiscard]] Options login_options(const JetStreamSettings& settings);

/// Changes when login_options() would return other passwords or certificates.
[[nodiscard]] std::size_t login_hash(const JetStreamSettings& settings);

}  // namespace quadrille::jetstream
