#pragma once

#include "payment/payment_service.hpp"

namespace shop::payment {

/// The payment of tests/support/shop/payment with a planted bug: a refusal that comes after the capture is voided too, so
/// the order counts as paid and as given back. For the walk-through and its tests only.
class DoubleVoidService final : public v1::steps::PaymentWith<Payment> {
 public:
  v1::AuthorizeOutcome authorize(const order::v1::OrderPlaced& placed, quadrille::Step& step,
                                 const Payment& payment) override;
  v1::LapseOutcome lapse(const quadrille::v1::Timer& timer, quadrille::Step& step, const Payment& payment) override;
  v1::VoidOutcome void_(const inventory::v1::StockRefused& refused, quadrille::Step& step,
                        const Payment& payment) override;
  v1::CaptureOutcome capture(const inventory::v1::StockReserved& reserved, quadrille::Step& step,
                             const Payment& payment) override;

 private:
  PaymentService right_;
};

}  // namespace shop::payment
