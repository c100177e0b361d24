// The older forms, which give warnings only with QUADRILLE_WARN_DEPRECATED.
#include "purchase.steps.hpp"

struct Shipping : purchase::steps::Shipping {
  ShipResult ship(const purchase::PaymentCharged&, Step& step) override {
    step.outside("book", [](const std::string&) {});
    return {};
  }
};
