#include "shipping/shipping_service.hpp"

int main(int argc, char** argv) {
  quadrille::Edge edge;
  return quadrille::run<webshop::shipping::ShippingService>(argc, argv, edge);
}
