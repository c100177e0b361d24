#include "steps.hpp"

int main(int argc, char** argv) {
  return quadrille::run<purchase::Order, purchase::Payment, purchase::Shipping>(argc, argv);
}
