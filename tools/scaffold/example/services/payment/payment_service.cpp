#include "payment/payment_service.hpp"

namespace webshop::payment {

v1::ChargeOutcome PaymentService::charge(const order::v1::OrderPlaced& order, const Payment& payment, Step& step) {
  if (payment.decided()) return step.already_recorded();
  v1::ChargeOutcome outcome;
  if (step.add("balance/" + order.account(), -std::int64_t{order.cents()})) {
    outcome.mutable_charged()->set_account(order.account());
    outcome.mutable_charged()->set_item(order.item());
    outcome.mutable_charged()->set_cents(order.cents());
  } else {
    outcome.mutable_declined();
  }
  return outcome;
}

v1::PaymentRefunded PaymentService::refund(const shipping::v1::ShipmentRefused& refused, const Payment& payment,
                                           Step& step) {
  if (payment.payment_refunded) return step.already_recorded();
  // After a timeout, the refund can arrive first. It then returns nothing and prevents the charge.
  if (payment.cents > 0) static_cast<void>(step.add("balance/" + payment.account, payment.cents));
  v1::PaymentRefunded refunded;
  refunded.set_cents(payment.cents);
  refunded.set_reason(refused.reason());
  return refunded;
}

}  // namespace webshop::payment
