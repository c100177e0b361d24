// The older forms, which give warnings only with QUADRILLE_WARN_DEPRECATED.
#include "purchase.quadrille.hpp"

struct Shipping : purchase::ShippingSteps<>::WithRules {
  ShipResult ship(const purchase::PaymentCharged&, Step& step) override {
    step.outside("book", [](const std::string&) {});
    return {};
  }
};
