#include "steps.hpp"

using namespace card;

int main(int argc, char** argv) { return quadrille::run<Order, Payment, Shipping>(argc, argv); }
