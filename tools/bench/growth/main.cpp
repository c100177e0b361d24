// The participants that growth.mjs records and reruns.
#include "steps.hpp"

int main(int argc, char** argv) { return quadrille::run<growth::Carts, growth::Pricing, growth::Accounts>(argc, argv); }
