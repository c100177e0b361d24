// bench-path MINUTES: the soak test that tests/campaigns/soak describes.
#include "path/measurements.hpp"

#include <iostream>

int main(int argc, char** argv) {
  using namespace quadrille::bench;
  try {
    if (argc != 2) throw std::runtime_error("usage: bench-path MINUTES");
    const std::chrono::minutes length(std::stoi(argv[1]));
    Stand stand;
    SagaLoad load(stand);
    return soak(stand, load, length) ? 0 : 1;
  } catch (const std::exception& error) {
    std::cerr << "bench-path: " << error.what() << std::endl;
    return 2;
  }
}
