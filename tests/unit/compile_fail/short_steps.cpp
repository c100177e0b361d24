// Mistakes in the short C++ form: an undeclared event, another participant's event, code for a step without a kind,
// and a missing step.
#include "purchase.quadrille.hpp"

namespace purchase {

PaymentSteps<>::ChargeResult undeclared() { return ParcelShipped(); }

bool foreign(const PaymentSteps<>::State& state) { return state.has<OrderPlaced>(); }

struct Order : OrderSteps<>::WithRules {
  OrderCompleted complete(const ParcelShipped&, Step&) override { return {}; }
};

struct Shipping : ShippingSteps<>::WithRules {};
const int incomplete = quadrille::run<Shipping>(0, nullptr);

}  // namespace purchase
