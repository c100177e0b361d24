// Mistakes in the short C++ form: an undeclared event, another participant's event, code for a step without a kind,
// and a missing step.
#include "purchase.steps.hpp"

namespace purchase {

steps::Payment::ChargeResult undeclared() { return ParcelShipped(); }

bool foreign(const steps::Payment::State& state) { return state.has<OrderPlaced>(); }

struct Order : steps::Order {
  OrderCompleted complete(const ParcelShipped&, Step&) override { return {}; }
};

struct Shipping : steps::Shipping {};
const int incomplete = quadrille::run<Shipping>(0, nullptr);

}  // namespace purchase
