#pragma once

#include "payment/payment.hpp"
#include "shop/payment/v1/payment.steps.hpp"

namespace shop::payment {

class PaymentService final : public v1::steps::PaymentWith<Payment> {
 public:
  v1::AuthorizeOutcome authorize(const order::v1::OrderPlaced& placed, quadrille::Step& step,
                                 const Payment& payment) override;
  v1::LapseOutcome lapse(const quadrille::v1::Timer& timer, quadrille::Step& step, const Payment& payment) override;
  v1::VoidOutcome void_(const inventory::v1::StockRefused& refused, quadrille::Step& step,
                        const Payment& payment) override;
  v1::CaptureOutcome capture(const inventory::v1::StockReserved& reserved, quadrille::Step& step,
                             const Payment& payment) override;
};

}  // namespace shop::payment
