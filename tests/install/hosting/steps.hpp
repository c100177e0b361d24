#pragma once

#include "house.steps.hpp"
#include "quadrille/sql_types.hpp"
#include "quadrille/stable_json.hpp"

#include <cstdlib>

namespace house {

struct Order : steps::Order {};

struct Payment : steps::Payment {
  void routes(quadrille::Edge& edge) const override {
    edge.list<PaymentsOf, PaymentRow>("/payments", "SELECT * FROM payments_of($1) ORDER BY order_id");
    edge.caller_field<PaymentsOf>("tenant");
  }

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    step.call(quadrille::stable_json(order), [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});

    const auto& details = order.details();
    step.query("SELECT set_config('app.tenant', $1, true)", order.tenant());
    step.execute("INSERT INTO payments VALUES ($1, $2, $3, $4, $5)", order.order_id(), order.tenant(), details.items(),
                 details.receipt(), quadrille::stable_json(details));

    step.log().info("charged ", order.cents(), " cents");
    auto charged = quadrille::from<PaymentCharged>(order);
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the variable stands for a changed program
    if (std::getenv("WITH_FEE") != nullptr) charged.set_cents(order.cents() + 30);
    return charged;
  }
};

}  // namespace house
