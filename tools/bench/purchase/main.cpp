// The example with steps as most users write them: each has a table of its own, and Charge calls a provider.
#include "steps.hpp"

#include <cstdlib>
#include <thread>

namespace purchase {
namespace {

/// BENCH_SQL names the form of the write. The default is a plain INSERT.
void record(quadrille::Step& step, const std::string& id, const std::string& account, const std::string& value) {
  static const std::string form = std::getenv("BENCH_SQL") == nullptr ? "" : std::getenv("BENCH_SQL");
  if (form == "returning")
    return static_cast<void>(step.query("INSERT INTO public.records VALUES ($1, $2) RETURNING id", id, value));
  if (form != "locking" && form != "reading")
    return step.execute("INSERT INTO public.records VALUES ($1, $2)", id, value);
  const std::string lock = form == "locking" ? " FOR UPDATE" : "";
  const auto [orders] = step.query<int>("SELECT orders FROM public.accounts WHERE id = $1" + lock, account).at(0);
  step.execute("UPDATE public.accounts SET orders = $2 WHERE id = $1", account, orders + 1);
}

struct CardPayment : Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto id = step.call("charge " + order.order_id(),
                              [](const std::string& key) {
                                std::this_thread::sleep_for(std::chrono::milliseconds(100));
                                return key;
                              },
                              {.keeps_keys = std::chrono::hours(6)});
    record(step, order.order_id(), order.account(), id);
    return quadrille::from<PaymentCharged>(order);
  }
};

struct RecordedShipping : Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    record(step, order.order_id(), order.account(), order.item());
    return Shipping::ship(order, step);
  }
};

}  // namespace
}  // namespace purchase

int main(int argc, char** argv) {
  return quadrille::run<purchase::Order, purchase::CardPayment, purchase::RecordedShipping>(argc, argv);
}
