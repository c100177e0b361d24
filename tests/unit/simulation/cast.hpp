#pragma once

#include "inventory/inventory_service.hpp"
#include "order/order_service.hpp"
#include "payment/payment_service.hpp"
#include "shipping/shipping_service.hpp"
#include "testing/world.hpp"
#include "unit/simulation/decision.hpp"

#include <array>

namespace simulation {

/// The shop's participants, read once; plays in one simulation after the other.
struct Cast {
  shop::order::OrderService order;
  shop::payment::PaymentService payment;
  shop::inventory::InventoryService inventory;
  shop::shipping::ShippingService shipping;
  std::array<quadrille::testing::Role, participants> roles{
      quadrille::testing::Role(order), quadrille::testing::Role(payment), quadrille::testing::Role(inventory),
      quadrille::testing::Role(shipping)};
};

}  // namespace simulation
