// A participant without one of its steps.
#include "payment/payment.hpp"
#include "shop/payment/v1/payment.steps.hpp"

namespace shop::payment {

class Incomplete final : public v1::steps::PaymentWith<Payment> {
  v1::AuthorizeOutcome authorize(const order::v1::OrderPlaced&, quadrille::Step&, const Payment&) override {
    return {};
  }
  v1::LapseOutcome lapse(const quadrille::v1::Timer&, quadrille::Step&, const Payment&) override { return {}; }
  v1::CaptureOutcome capture(const inventory::v1::StockReserved&, quadrille::Step&, const Payment&) override {
    return {};
  }
};

Incomplete incomplete;

}  // namespace shop::payment
