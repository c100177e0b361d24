// A state that does not take in one of the events its participant records.
#include "shop/shipping/v1/shipping.steps.hpp"

struct Forgetful {};

class Shipping final : public shop::shipping::v1::steps::ShippingWith<Forgetful> {
  shop::shipping::v1::BookOutcome book(const shop::payment::v1::PaymentCaptured&, quadrille::Step&,
                                       const Forgetful&) override {
    return {};
  }
};

Shipping shipping;
