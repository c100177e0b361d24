#pragma once

#include "local_servers/embedded/probe.hpp"

#include <chrono>
#include <functional>

namespace quadrille {

/// Waits until other threads or processes make the condition true. The time limit only ends a test that has failed.
inline bool eventually(const std::function<bool()>& condition) {
  return embedded::await(condition, std::chrono::seconds(60));
}

}  // namespace quadrille
