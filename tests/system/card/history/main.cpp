#include "steps.hpp"

int main(int argc, char** argv) {
  return quadrille::run<card::Order, card::PlantedPayment, card::Shipping, card::Wallet, card::Ledger>(argc, argv);
}
