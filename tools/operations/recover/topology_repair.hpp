#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// Prints the streams and consumers that are missing or misconfigured, and repairs them if the options ask for it.
/// Returns their number.
std::size_t check_topology(const Deployment& deployment);

}  // namespace quadrille::recover
