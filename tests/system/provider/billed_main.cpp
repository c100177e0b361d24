#include "unit/provider/billed.hpp"

#include <thread>

namespace {
const quadrille::Setting<std::string> region{"region", "Read by no step", "eu"};
}  // namespace

int main(int argc, char** argv) {
  // Like the thread of a client library, it does not block the stop signals.
  std::thread([] { std::this_thread::sleep_for(std::chrono::hours(24)); }).detach();
  return quadrille::run<billed::Order, billed::Payment, billed::Shipping>(argc, argv);
}
