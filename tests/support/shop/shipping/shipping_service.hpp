#pragma once

#include "shipping/shipment.hpp"
#include "shop/shipping/v1/shipping.steps.hpp"

namespace shop::shipping {

class ShippingService final : public v1::steps::ShippingWith<Shipment> {
 public:
  v1::BookOutcome book(const payment::v1::PaymentCaptured& captured, quadrille::Step& step,
                       const Shipment& shipment) override;
};

}  // namespace shop::shipping
