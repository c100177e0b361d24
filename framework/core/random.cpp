#include "core/random.hpp"

#include "quadrille/error.hpp"

#include <openssl/rand.h>

#include <array>
#include <pthread.h>
#include <utility>

namespace quadrille {
namespace {

/// A call of OpenSSL's generator costs about as much for these bytes as for the sixteen of one id.
struct RandomStock {
  std::array<unsigned char, 512> bytes{};
  std::size_t left = 0;
};
thread_local RandomStock random_stock;

}  // namespace

thread_local SeededRandom* SeededRandom::current = nullptr;

SeededRandom::SeededRandom(std::uint64_t seed) : numbers_(seed), before_(current) { current = this; }
SeededRandom::~SeededRandom() { current = before_; }

void fill_random(std::span<unsigned char> bytes) {
  if (SeededRandom::current != nullptr) {
    for (auto& byte : bytes) byte = static_cast<unsigned char>(SeededRandom::current->numbers_() >> 32U);
    return;
  }
  // OpenSSL's generator asks the kernel once in a while, also after a fork; libuuid makes half a dozen system calls for
  // each id.
  static const bool is_fork_safe = pthread_atfork(nullptr, nullptr, [] { random_stock.left = 0; }) == 0;
  auto& [stock, left] = random_stock;
  for (auto& byte : bytes) {
    if (left == 0) {
      if (!is_fork_safe || RAND_bytes(stock.data(), static_cast<int>(stock.size())) != 1)
        throw Error(Disposition::stop, "OpenSSL cannot generate random bytes; is its configuration restricted?");
      left = stock.size();
    }
    byte = std::exchange(stock[--left], 0);
  }
}

double random_fraction() {
  std::uniform_real_distribution<double> fraction(0, 1);
  if (SeededRandom::current != nullptr) return fraction(SeededRandom::current->numbers_);
  thread_local std::minstd_rand generator{std::random_device{}()};
  return fraction(generator);
}

}  // namespace quadrille
