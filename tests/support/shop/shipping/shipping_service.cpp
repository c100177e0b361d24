#include "shipping/shipping_service.hpp"

namespace shop::shipping {

v1::BookOutcome ShippingService::book(const payment::v1::PaymentCaptured&, quadrille::Step& step,
                                      const Shipment& shipment) {
  if (shipment.booked) return step.already_recorded();
  v1::BookOutcome outcome;
  // The carrier gives the same code for the same key, however often it is asked.
  outcome.mutable_booked()->set_tracking_code(
      step.call("book a parcel", [&](const std::string&) { return "Q-" + step.saga_id(); }, {.keeps_keys = std::chrono::hours(6)}));
  return outcome;
}

}  // namespace shop::shipping
