// One mistake with the current base class, which a macro selects. Without one, the file compiles.
#include "purchase.steps.hpp"
#include "quadrille/runtime.hpp"
#include "quadrille/testing/choreography.hpp"

namespace purchase {

struct Order : steps::Order {
#if defined(code_without_kind)
  PlaceResult place(const PlaceOrder&, Step&) override { return {}; }
#elif defined(code_for_the_end)
  CompleteResult complete(const ParcelShipped&, Step&) override { return {}; }
#elif defined(other_code_without_kind)
  OrderCompleted complete(ParcelShipped) { return {}; }
#endif
};

class Shipping : public steps::Shipping {
#if defined(wrong_order)
 public:
  ShipResult ship(const PaymentCharged&, const State&, Step&) override { return {}; }
#elif defined(wrong_parameters)
 public:
  ShipResult ship(PaymentCharged, Step&) { return {}; }
#elif !defined(no_step_in_run) && !defined(no_step_in_object) && !defined(no_step_in_runtime) && \
    !defined(no_step_in_test)
  ShipResult ship(const PaymentCharged&, Step&) override { return {}; }
#endif
};

#if defined(undone_with_state)
struct Payment : steps::Payment {
  PaymentRefunded refund(const PaymentCharged&, Step&, const State&) override { return {}; }
};
#elif defined(field_without_source)
PaymentCharged charged(const PaymentDeclined& source) {
  return quadrille::from<PaymentCharged, "account", "item">(source);
}
#elif defined(call_of_the_base)
struct Payment : steps::Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override { return steps::Payment::charge(order, step); }
};
#endif

void start() {
  Shipping shipping;
#if defined(no_step_in_object)
  quadrille::run(0, nullptr, shipping);
#elif defined(no_step_in_runtime)
  quadrille::Runtime runtime(shipping);
#elif defined(no_step_in_test)
  quadrille::testing::Choreography().add(std::make_unique<Shipping>());
#else
  quadrille::run<Order, Shipping>(0, nullptr);
#endif
}

}  // namespace purchase
