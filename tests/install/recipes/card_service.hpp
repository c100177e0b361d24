#pragma once

#include "patterns/webshop/provider.hpp"
#include "payment/payment_service.hpp"
#include "webshop/payment/v1/payment.quadrille.hpp"

namespace webshop::payment {

using recipes::post;

/// The example's payment participant with a card provider, in the older form that refunds the standing calls.
struct CardService final : v1::PaymentSteps<Payment>::WithRules {
  std::string url;  ///< of the provider

  v1::ChargeOutcome charge(const order::v1::OrderPlaced& order, Step& step) override {
    const httplib::Params form{{"account", order.account()}, {"cents", std::to_string(order.cents())}};
    const auto id =
        step.call("charge " + std::to_string(order.cents()) + " to " + order.account(), [&](const auto& key) {
          const auto response = post(url, "/charges", key, form, 402);
          return response.status == 402 ? "" : response.body;
        });
    v1::ChargeOutcome outcome;
    if (!id.empty()) {
      outcome.mutable_charged()->set_item(order.item());
      outcome.mutable_charged()->set_cents(order.cents());
    } else {
      outcome.mutable_declined();
    }
    return outcome;
  }

  v1::PaymentRefunded refund(const v1::PaymentCharged& charged, Step& step,
                             const shipping::v1::ShipmentRefused& refused) override {
    for (const auto& charge : step.standing_calls("Charge")) {
      if (charge.answer.empty()) continue;  // declined
      step.call("refund " + charge.answer,
                [&](const auto& key) { post(url, "/refunds", key, {{"charge", charge.answer}}); });
    }
    return quadrille::from<v1::PaymentRefunded>(charged, refused);
  }
};

}  // namespace webshop::payment
