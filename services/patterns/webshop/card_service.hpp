#pragma once

#include "patterns/webshop/provider.hpp"
#include "payment/payment_service.hpp"

namespace webshop::payment {

using recipes::post;

/// The example's payment participant with a card provider in place of prepaid accounts.
struct CardService final : v1::PaymentSteps<Payment>::WithRules {
  std::string url;  ///< of the provider

  v1::ChargeOutcome charge(const order::v1::OrderPlaced& order, Step& step) override {
    const httplib::Params form{{"account", order.account()}, {"cents", std::to_string(order.cents())}};
    const auto call = [&](const std::string& key) { return post(url, "/charges", key, form, 402).status != 402; };
    v1::ChargeOutcome outcome;
    if (step.outside("charge " + std::to_string(order.cents()), call)) {
      outcome.mutable_charged()->set_item(order.item());
      outcome.mutable_charged()->set_cents(order.cents());
    } else {
      outcome.mutable_declined();
    }
    return outcome;
  }

  v1::PaymentRefunded refund(const shipping::v1::ShipmentRefused& refused, const Payment& payment,
                             Step& step) override {
    if (payment.payment_refunded) return step.already_recorded();
    for (const auto& charge : step.calls("Charge")) {
      if (charge.answer_as<bool>() == false) continue;  // declined
      const auto call = [&](const std::string& key) {
        return post(url, "/cancellations", key, {{"charge", charge.key}}).status;
      };
      static_cast<void>(step.outside("cancel " + charge.key, call));
    }
    v1::PaymentRefunded refunded;
    refunded.set_cents(payment.cents);
    refunded.set_reason(refused.reason());
    return refunded;
  }
};

}  // namespace webshop::payment
