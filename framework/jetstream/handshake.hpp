#pragma once

#include "jetstream/handles.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace quadrille::jetstream {

/// One attempt with each result of login_options(). Returns NATS_OK, or the error of the first one.
[[nodiscard]] natsStatus try_to_connect(const std::vector<Options>& logins, ConnectionHandle& connection);

/// The cause of the attempt that has just failed on this thread, with advice.
[[nodiscard]] std::string connect_failure(natsStatus status);

/// Connects, retrying for up to `timeout`. Throws Error(stop) that names `shown_url`: of class technical if no server
/// responds, of class configuration if the login is refused repeatedly.
[[nodiscard]] ConnectionHandle connect_with_retries(const std::function<std::vector<Options>()>& logins,
                                                    const std::string& shown_url, std::chrono::milliseconds timeout);

}  // namespace quadrille::jetstream
