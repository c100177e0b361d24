#pragma once

#include "jetstream/handles.hpp"

#include <chrono>
#include <string>

namespace quadrille::jetstream {

/// Connects, retrying for up to `timeout`. Throws Error(stop) that names `shown_url`: of class technical if no server
/// responds, of class configuration if the login is refused repeatedly.
[[nodiscard]] ConnectionHandle connect_with_retries(natsOptions* options, const std::string& shown_url,
                                                    std::chrono::milliseconds timeout);

}  // namespace quadrille::jetstream
