#pragma once

#include "billed.steps.hpp"
#include "quadrille/provider.hpp"
#include "quadrille/setting.hpp"

namespace billed {

struct Order : steps::Order {};

struct Payment : steps::Payment {
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(6)}};
  quadrille::Setting<int> fee{"fee", "Cents per order", 30};

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto cents = order.cents() + fee.get();
    const auto charge = bank.post(step, "/charges", {{"amount", cents}, {"order", order.order_id()}});
    if (charge.is_declined()) return step.refuse<PaymentDeclined>(charge.text("error.message"));
    auto charged = quadrille::from<PaymentCharged, "charge_id">(order);
    charged.set_charge_id(charge.text("id"));
    return charged;
  }

  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    bank.post(step, "/refunds", {{"charge", charged.charge_id()}});
    return quadrille::from<PaymentRefunded>(charged);
  }
};

struct Shipping : steps::Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    if (order.item() == "book") return ParcelShipped{};
    return step.refuse<ShipmentRefused>("out of stock");
  }
};

}  // namespace billed
