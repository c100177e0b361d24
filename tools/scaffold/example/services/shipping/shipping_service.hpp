#pragma once

#include "quadrille/quadrille.hpp"
#include "shipping/shipping.hpp"
#include "webshop/shipping/v1/shipping.steps.hpp"

namespace webshop::shipping {

using quadrille::Step;

class ShippingService final : public v1::steps::ShippingWith<Shipping> {
 public:
  v1::ShipOutcome ship(const payment::v1::PaymentCharged& charged, Step& step) override;
  v1::ShipmentRefused abandon(const order::v1::OrderExpired&, Step& step) override;
};

}  // namespace webshop::shipping
