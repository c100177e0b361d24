#include "install/walkthrough/double_void.hpp"

namespace shop::payment {

v1::AuthorizeOutcome DoubleVoidService::authorize(const order::v1::OrderPlaced& placed, quadrille::Step& step,
                                                  const Payment& payment) {
  return right_.authorize(placed, step, payment);
}

v1::LapseOutcome DoubleVoidService::lapse(const quadrille::v1::Timer& timer, quadrille::Step& step,
                                          const Payment& payment) {
  return right_.lapse(timer, step, payment);
}

v1::VoidOutcome DoubleVoidService::void_(const inventory::v1::StockRefused& refused, quadrille::Step& step,
                                         const Payment& payment) {
  if (payment.stage != Stage::captured) return right_.void_(refused, step, payment);
  v1::VoidOutcome outcome;
  outcome.mutable_voided()->set_reason(refused.reason());
  return outcome;
}

v1::CaptureOutcome DoubleVoidService::capture(const inventory::v1::StockReserved& reserved, quadrille::Step& step,
                                              const Payment& payment) {
  return right_.capture(reserved, step, payment);
}

}  // namespace shop::payment
