#include "unit/provider/billed.hpp"

namespace {
const quadrille::Setting<std::string> region{"region", "Read by no step", "eu"};
}  // namespace

int main(int argc, char** argv) { return quadrille::run<billed::Order, billed::Payment, billed::Shipping>(argc, argv); }
