// The card example with generated calls and SQL in each step. The order KIND-N runs those of seed N, and has the bug
// KIND unless FIXED is set. Every real call adds a line to the file CALLS.
#include "card/steps.hpp"

#include <cstdlib>
#include <fstream>
#include <random>

namespace card {
namespace {

using quadrille::Step;

bool has_bug(const Step& step, const std::string& kind) {
  return step.key().starts_with(kind) && std::getenv("FIXED") == nullptr;  // NOLINT(concurrency-mt-unsafe)
}

std::int64_t ask_outside() {
  std::ofstream(std::getenv("CALLS"), std::ios::app) << "call\n";  // NOLINT(concurrency-mt-unsafe)
  return std::random_device()() % 1000;
}

/// Each effect uses the results of those before it, so a wrong answer shows as a difference.
void generated_effects(Step& step, unsigned salt, bool calls) {
  std::mt19937 random((std::stoul(step.key().substr(step.key().find('-') + 1)) * 10) + salt);
  step.keep_changes();  // its notes
  std::int64_t value = 1;
  for (auto left = calls ? random() % 3 : 0; left > 0; --left) {
    const auto request = "ask " + std::to_string(left) + " " + std::to_string(value);
    value += left == 1 && random() % 2 == 0
                 ? step.read(request, ask_outside)
                 : step.call(request, [](const auto&) { return ask_outside(); }, {.keeps_keys = std::chrono::hours(6)});
  }
  for (auto left = 1 + (random() % 4); left > 0; --left) {
    const auto choice = random() % 4;
    if (choice == 0) value += step.now().time_since_epoch() / std::chrono::microseconds(1) % 1000;
    const auto* statement = choice < 2    ? "INSERT INTO notes VALUES ($1, $2)"
                            : choice == 2 ? "SELECT n + $2 FROM notes WHERE id = $1"
                                          : "UPDATE notes SET n = n + $2 WHERE id = $1 RETURNING n";
    for (const auto& [n] : step.query<std::int64_t>(statement, step.key(), value)) value += n % 1000;
  }
}

struct BuggyOrder : Order {
  OrderPlaced place(const PlaceOrder& order, Step& step) override {
    generated_effects(step, 0, false);
    return Order::place(order, step);
  }
};

struct BuggyPayment : Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto amount = order.cents() + (has_bug(step, "amount") ? 1 : 0);
    const auto charge = bank.post(step, "/charges", {{"amount", amount}, {"order", order.order_id()}});
    generated_effects(step, 1, true);
    if (charge.is_declined() || has_bug(step, "answer")) return Step::refuse<PaymentDeclined>("declined");
    auto charged = quadrille::from<PaymentCharged, "charge_id">(order);
    charged.set_charge_id(charge.text("id"));
    if (has_bug(step, "field")) charged.set_cents(order.cents() / 2);
    step.give("till", order.cents());
    step.query("INSERT INTO payments VALUES ($1, $2, $3)", step.key(), charged.charge_id(),
               has_bug(step, "row") ? 1 : order.cents());
    return charged;
  }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step, const ShipmentRefused& refused) override {
    bank.post(step, "/refunds", {{"charge", charged.charge_id()}});
    generated_effects(step, 2, true);
    auto refunded = quadrille::from<PaymentRefunded>(charged, refused);
    for (const auto& [cents] : step.query<std::uint32_t>("SELECT cents FROM payments WHERE order_id = $1", step.key()))
      refunded.set_cents(std::min(cents, charged.cents()));
    if (!has_bug(step, "write")) step.query("UPDATE payments SET refunded = true WHERE order_id = $1", step.key());
    static_cast<void>(step.take("till", refunded.cents()));
    return refunded;
  }
};

struct BuggyShipping : Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    generated_effects(step, 3, false);
    if (has_bug(step, "stuck")) throw quadrille::Error(quadrille::Disposition::park, "no carrier");
    if (has_bug(step, "late")) throw std::runtime_error("the carrier is busy");
    const std::string comparison = has_bug(step, "query") ? ">" : ">=";
    if (step.query("SELECT 1 FROM carriers WHERE lines " + comparison + " $1", order.lines_size()).empty())
      return Step::refuse<ShipmentRefused>("no carrier");
    return Shipping::ship(order, step);
  }
};

}  // namespace
}  // namespace card

int main(int argc, char** argv) {
  return quadrille::run<card::BuggyOrder, card::BuggyPayment, card::BuggyShipping>(argc, argv);
}
