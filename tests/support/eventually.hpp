#pragma once

#include "local_servers/embedded/probe.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>

namespace quadrille {

/// Waits until other threads or processes make the condition true. The time limit only ends a test that has failed.
/// A test that has failed already does not wait that long again.
inline bool eventually(const std::function<bool()>& condition) {
  return embedded::await(condition, std::chrono::seconds(::testing::Test::HasFailure() ? 1 : 60));
}

}  // namespace quadrille
