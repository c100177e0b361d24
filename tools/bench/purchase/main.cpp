// The example with steps as most users write them: each has a table of its own, and Charge calls a provider.
#include "steps.hpp"

#include <thread>

namespace purchase {
namespace {

struct CardPayment : Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto id = step.call("charge " + order.order_id(), [](const std::string& key) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      return key;
    });
    step.sql("INSERT INTO public.records VALUES ($1, $2)", std::vector{order.order_id(), id});
    return quadrille::from<PaymentCharged>(order);
  }
};

struct RecordedShipping : Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    step.sql("INSERT INTO public.records VALUES ($1, $2)", std::vector{order.order_id(), order.item()});
    return Shipping::ship(order, step);
  }
};

}  // namespace
}  // namespace purchase

int main(int argc, char** argv) {
  return quadrille::run<purchase::Order, purchase::CardPayment, purchase::RecordedShipping>(argc, argv);
}
