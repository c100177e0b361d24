#pragma once

#include "payment/payment_service.hpp"
#include "quadrille/provider.hpp"
#include "webshop/payment/v1/payment.steps.hpp"

namespace webshop::payment {

/// The example's payment participant with a card provider, which refunds a charge by its order.
struct CardService final : v1::steps::PaymentWith<Payment> {
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(24)}};

  v1::ChargeOutcome charge(const order::v1::OrderPlaced& order, Step& step) override {
    const auto charge = bank.post_form(step, "/charges", {{"order", step.key()}, {"cents", order.cents()}});
    v1::ChargeOutcome outcome;
    if (!charge.is_declined()) {
      outcome.mutable_charged()->set_item(order.item());
      outcome.mutable_charged()->set_cents(order.cents());
    } else {
      outcome.mutable_declined();
    }
    return outcome;
  }

  v1::PaymentRefunded refund(const v1::PaymentCharged& charged, Step& step,
                             const shipping::v1::ShipmentRefused& refused) override {
    bank.post_form(step, "/refunds", {{"order", step.key()}});
    return quadrille::from<v1::PaymentRefunded>(charged, refused);
  }
};

}  // namespace webshop::payment
