#include "shipping/shipping_service.hpp"

namespace webshop::shipping {

static std::string carrier_for(const std::string& item) {
  if (item == "book" || item == "lamp") return "post";
  // The error rolls the step back and parks the message until an operator retries it.
  throw quadrille::Error(quadrille::Disposition::park, "no carrier for " + item);
}

v1::ShipOutcome ShippingService::ship(const payment::v1::PaymentCharged& charged, Step& step) {
  v1::ShipOutcome outcome;
  if (step.take("stock/" + charged.item(), 1))
    outcome.mutable_shipped()->set_carrier(carrier_for(charged.item()));
  else
    outcome.mutable_refused()->set_reason("out of stock");
  return outcome;
}

v1::ShipmentRefused ShippingService::abandon(const order::v1::OrderExpired&, Step&) {
  v1::ShipmentRefused refused;
  refused.set_reason("timed out");
  return refused;
}

}  // namespace webshop::shipping
