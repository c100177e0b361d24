#pragma once

#include "purchase.quadrille.hpp"
#include "steps.hpp"

namespace purchase {

/// The provider's API. Both functions send the key as Idempotency-Key.
struct Provider {
  /// Returns the id of the charge, or an empty text for a decline.
  std::function<std::string(const std::string& key, const std::string& request, std::uint32_t cents)> charge;
  std::function<void(const std::string& key, const std::string& charge_id)> refund;
};

/// Refunds the standing calls, also of a charge that has recorded no event.
struct CardPayment : PaymentSteps<>::WithRules {
  Provider provider;

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto request = "charge " + std::to_string(order.cents()) + " for order " + order.order_id();
    const auto id = step.call(request, [&](const auto& key) { return provider.charge(key, request, order.cents()); });
    if (id.empty()) return step.refuse<PaymentDeclined>("card declined");
    return quadrille::from<PaymentCharged>(order);
  }

  PaymentRefunded refund(const ShipmentRefused& refused, Step& step, const State& state) override {
    for (const auto& charge : step.standing_calls("Charge")) {
      if (charge.answer.empty()) continue;  // declined
      step.call("refund " + charge.answer, [&](const auto& key) { provider.refund(key, charge.answer); });
    }
    return quadrille::from<PaymentRefunded>(state.last<PaymentCharged>(), refused);
  }
};

}  // namespace purchase
