#include "shipping/shipping_service.hpp"

namespace shop::shipping {

v1::BookOutcome ShippingService::book(const payment::v1::PaymentCaptured&, const Shipment& shipment,
                                      quadrille::Step& step) {
  if (shipment.booked) return step.already_recorded();
  v1::BookOutcome outcome;
  // The carrier gives the same code for the same key, however often it is asked.
  outcome.mutable_booked()->set_tracking_code(
      step.outside<v1::BookOutcome>([](const std::string& key) { return "Q-" + key.substr(0, key.find(':')); },
                                    [](const v1::BookOutcome& said) { return said.booked().tracking_code(); }));
  return outcome;
}

}  // namespace shop::shipping
