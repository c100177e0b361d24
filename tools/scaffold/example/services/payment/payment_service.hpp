#pragma once

#include "payment/payment.hpp"
#include "quadrille/quadrille.hpp"
#include "webshop/payment/v1/payment.steps.hpp"

namespace webshop::payment {

using quadrille::Step;

class PaymentService final : public v1::steps::PaymentWith<Payment> {
 public:
  v1::ChargeOutcome charge(const order::v1::OrderPlaced& order, Step& step) override;
  v1::PaymentRefunded refund(const shipping::v1::ShipmentRefused& refused, Step& step, const Payment& payment) override;
};

}  // namespace webshop::payment
