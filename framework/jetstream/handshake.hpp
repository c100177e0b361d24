#pragma once

#include "jetstream/handles.hpp"
#include "jetstream/jetstream_broker.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace quadrille::jetstream {

/// One attempt. It sets `connection` if it returns NATS_OK.
[[nodiscard]] natsStatus try_to_connect(const Options& options, ConnectionHandle& connection);

/// The cause of the attempt that has just failed on this thread, with advice.
[[nodiscard]] std::string connect_failure(natsStatus status, const JetStreamSettings& settings);

/// Connects, retrying for up to the connect timeout. Throws Error(stop): of class configuration if the login is refused
/// repeatedly, and otherwise of class technical.
[[nodiscard]] ConnectionHandle connect_with_retries(const std::function<Options()>& options,
                                                    const JetStreamSettings& settings);

}  // namespace quadrille::jetstream
