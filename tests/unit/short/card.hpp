#pragma once

#include "card.steps.hpp"

#include <functional>

/// The example's saga with the field `charge_id` in PaymentCharged.
namespace card {

/// The provider's API. Both functions send the key as Idempotency-Key.
struct Provider {
  /// Returns the id of the charge, or an empty text for a decline.
  std::function<std::string(const std::string& key, const std::string& request, std::uint32_t cents)> charge;
  std::function<void(const std::string& key, const std::string& charge_id)> refund;
};

struct CardPayment : steps::Payment {
  Provider provider;

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto request = "charge " + std::to_string(order.cents()) + " for order " + order.order_id();
    const auto id = step.call(request, [&](const auto& key) { return provider.charge(key, request, order.cents()); },
                              {.keeps_keys = std::chrono::hours(6)});
    if (id.empty()) return step.refuse<PaymentDeclined>("card declined");
    auto charged = quadrille::from<PaymentCharged, "charge_id">(order);
    charged.set_charge_id(id);
    return charged;
  }

  PaymentRefunded refund(const PaymentCharged& charged, Step& step, const ShipmentRefused& refused) override {
    step.call("refund " + charged.charge_id(), [&](const auto& key) { provider.refund(key, charged.charge_id()); },
              {.keeps_keys = std::chrono::hours(6)});
    return quadrille::from<PaymentRefunded>(charged, refused);
  }
};

struct Order : steps::Order {};

struct Shipping : steps::Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    if (step.take("stock/" + order.item(), 1)) return ParcelShipped{};
    return step.refuse<ShipmentRefused>("out of stock");
  }
};

}  // namespace card
