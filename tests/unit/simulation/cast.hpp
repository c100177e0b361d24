#pragma once

#include "inventory/inventory_service.hpp"
#include "order/order_service.hpp"
#include "payment/payment_service.hpp"
#include "shipping/shipping_service.hpp"
#include "unit/simulation/simulated_system.hpp"

#include <array>
#include <functional>
#include <optional>

namespace simulation {

/// The shop's participants, read once; plays in one simulation after the other.
struct Cast final : SimulatedSystem {
  shop::order::OrderService order;
  shop::payment::PaymentService payment;
  shop::inventory::InventoryService inventory;
  shop::shipping::ShippingService shipping;
  std::array<quadrille::testing::Role, participants> roles{
      quadrille::testing::Role(order), quadrille::testing::Role(payment), quadrille::testing::Role(inventory),
      quadrille::testing::Role(shipping)};

  /// A further participant, whose steps have tables of their own.
  struct WithSql {
    quadrille::testing::Role& role;
    quadrille::Store& database;  ///< each run rolls back what it has written
    std::function<std::vector<std::string>(quadrille::Transaction&)> audit;  ///< returns the findings at the end
  };
  std::optional<WithSql> with_sql;

  [[nodiscard]] std::vector<Member> members() override;
  [[nodiscard]] const Roster& roster() const override { return shop_roster(with_sql.has_value()); }
  void begin(Stage& stage, std::uint64_t seed) override;
  void act(Stage& stage, const Decision& decision) override;
  [[nodiscard]] std::vector<std::string> audit(Stage& stage) override;
};

}  // namespace simulation
