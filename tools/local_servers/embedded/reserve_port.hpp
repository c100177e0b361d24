#pragma once

#include <optional>

namespace quadrille::embedded {

/// Reserves a loopback TCP port, or any free one if `port` is 0. For a minute the kernel assigns it to no other socket,
/// but a server that sets SO_REUSEADDR can bind it. Returns nothing and sets errno if the port is unavailable.
[[nodiscard]] std::optional<int> reserve_port(int port);

}  // namespace quadrille::embedded
