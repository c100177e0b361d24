#pragma once

#include "steps.hpp"

namespace purchase {

/// The provider's API. Both functions send the key as Idempotency-Key, and throw quadrille::Unknown without an answer.
struct Provider {
  std::function<bool(const std::string& key, const std::string& request, std::uint32_t cents)> charge;
  std::function<void(const std::string& key, const std::string& charge_key)> cancel;
};

struct CardPayment : PaymentSteps<> {
  Provider provider;

  ChargeResult charge(const OrderPlaced& order, const State& payment, Step& step) override {
    if (!payment.empty()) return step.already_recorded();
    const auto request = "charge " + std::to_string(order.cents()) + " for order " + order.order_id();
    const auto call = [&](const std::string& key) { return provider.charge(key, request, order.cents()); };
    if (step.outside(request, call)) return from<PaymentCharged>(order);
    return because<PaymentDeclined>("card declined");
  }

  PaymentRefunded refund(const ShipmentRefused& refused, const State& payment, Step& step) override {
    if (payment.has<PaymentRefunded>()) return step.already_recorded();
    for (const auto& charge : step.calls("Charge")) {
      if (charge.answer_as<bool>() == false) continue;  // declined, so there is nothing to cancel
      const auto call = [&](const std::string& key) {
        provider.cancel(key, charge.key);
        return true;
      };
      static_cast<void>(step.outside("cancel " + charge.key, call));
    }
    return from<PaymentRefunded>(payment.last<PaymentCharged>(), refused);
  }
};

}  // namespace purchase
