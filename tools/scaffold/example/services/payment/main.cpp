#include "payment/payment_service.hpp"

int main(int argc, char** argv) {
  quadrille::Edge edge;
  return quadrille::run<webshop::payment::PaymentService>(argc, argv, edge);
}
