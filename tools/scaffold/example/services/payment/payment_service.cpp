#include "payment/payment_service.hpp"

namespace webshop::payment {

v1::ChargeOutcome PaymentService::charge(const order::v1::OrderPlaced& order, Step& step) {
  v1::ChargeOutcome outcome;
  if (step.take("balance/" + order.account(), order.cents())) {
    outcome.mutable_charged()->set_account(order.account());
    outcome.mutable_charged()->set_item(order.item());
    outcome.mutable_charged()->set_cents(order.cents());
  } else {
    outcome.mutable_declined();
  }
  return outcome;
}

v1::PaymentRefunded PaymentService::refund(const shipping::v1::ShipmentRefused& refused, Step& step,
                                           const Payment& payment) {
  step.give("balance/" + payment.account, payment.cents);
  v1::PaymentRefunded refunded;
  refunded.set_cents(payment.cents);
  refunded.set_reason(refused.reason());
  return refunded;
}

}  // namespace webshop::payment
