#pragma once

#include "steps.hpp"

namespace purchase {

/// The provider's API. Both functions send the key as Idempotency-Key, and throw quadrille::Unknown without an answer.
struct Provider {
  std::function<bool(const std::string& key, const std::string& request, std::uint32_t cents)> charge;
  std::function<void(const std::string& key, const std::string& charge_key)> cancel;
};

struct CardPayment : PaymentSteps<>::WithRules {
  Provider provider;

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto request = "charge " + std::to_string(order.cents()) + " for order " + order.order_id();
    const auto call = [&](const std::string& key) { return provider.charge(key, request, order.cents()); };
    if (step.outside(request, call)) return quadrille::from<PaymentCharged>(order);
    return step.refuse<PaymentDeclined>("card declined");
  }

  PaymentRefunded refund(const PaymentCharged& charged, Step& step, const ShipmentRefused& refused) override {
    for (const auto& charge : step.calls("Charge")) {
      if (charge.answer_as<bool>() == false) continue;  // declined, so there is nothing to cancel
      step.outside("cancel " + charge.key, [&](const std::string& key) { provider.cancel(key, charge.key); });
    }
    return quadrille::from<PaymentRefunded>(charged, refused);
  }
};

}  // namespace purchase
