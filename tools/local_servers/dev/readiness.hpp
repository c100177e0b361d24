#pragma once

#include <string>

namespace quadrille::dev {

/// Whether the service at `host:port` is ready and connected to NATS. Blocks for at most a few seconds.
[[nodiscard]] bool is_ready(const std::string& address);

}  // namespace quadrille::dev
