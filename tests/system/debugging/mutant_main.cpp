#include "inventory/inventory_service.hpp"
#include "order/order_service.hpp"
#include "payment/payment_service.hpp"
#include "quadrille/quadrille.hpp"
#include "shipping/shipping_service.hpp"
#include "system/debugging/mutant.hpp"

int main(int argc, char** argv) {
  const auto participant = shop::variable("MUTANT");
  if (participant == "order") return quadrille::run<shop::order::OrderService>(argc, argv);
  if (participant == "inventory") return quadrille::run<shop::inventory::InventoryService>(argc, argv);
  if (participant == "shipping") return quadrille::run<shop::shipping::ShippingService>(argc, argv);
  return quadrille::run<shop::payment::PaymentService>(argc, argv);
}
