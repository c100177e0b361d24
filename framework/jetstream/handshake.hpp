#pragma once

#include "jetstream/handles.hpp"
#include "jetstream/jetstream_broker.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace quadrille::jetstream {

/// One attempt with each result of login_options(). Returns NATS_OK, or the error of the first one.
[[nodiscard]] natsStatus try_to_connect(const std::vector<Options>& logins, ConnectionHandle& connection);

/// The cause of the attempt that has just failed on this thread, with advice.
[[nodiscard]] std::string connect_failure(natsStatus status, const JetStreamSettings& settings);

/// Connects, retrying for up to the connect timeout. Throws Error(stop): of class configuration if the login is refused
/// repeatedly, and otherwise of class technical.
[[nodiscard]] ConnectionHandle connect_with_retries(const std::function<std::vector<Options>()>& logins,
                                                    const JetStreamSettings& settings);

}  // namespace quadrille::jetstream
