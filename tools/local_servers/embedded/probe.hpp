#pragma once

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <ios>
#include <string>
#include <thread>

namespace quadrille::embedded {

/// How many times longer everything may take than it usually does: what QUADRILLE_SLOWNESS says, which tests are given
/// as they run beside each other, and some with sanitizers.
extern const int slowness;

/// Looks at the condition until it holds, at most this long times `slowness`. Whether it held. A look may cost more
/// than what is waited for, as does a new connection to PostgreSQL: the longer it takes, the rarer they become.
template <class Condition>
bool await(const Condition& condition, std::chrono::milliseconds longest,
           std::chrono::milliseconds between_looks = std::chrono::milliseconds(10)) {
  constexpr std::chrono::milliseconds rarest{100};
  const auto begun = std::chrono::steady_clock::now();
  while (!condition()) {
    const auto taken = std::chrono::steady_clock::now() - begun;
    if (taken >= longest * slowness) return false;
    std::this_thread::sleep_for(
        std::max<std::chrono::nanoseconds>(between_looks, std::min<std::chrono::nanoseconds>(taken / 50, rarest)));
  }
  return true;
}

/// Somebody listens on the port of the loopback interface.
[[nodiscard]] bool accepts_connections(int port);

/// The last lines of a file from the byte `offset` on; says so where there is none.
[[nodiscard]] std::string tail(const std::filesystem::path& file, std::streamoff offset = 0);

}  // namespace quadrille::embedded
