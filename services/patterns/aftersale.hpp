#pragma once

#include "aftersale.steps.hpp"
#include "quadrille/provider.hpp"

namespace aftersale {

using quadrille::from;

struct Sales : steps::Sales {};

struct Returns : steps::Returns {
  void routes(quadrille::Edge& edge) const override {
    edge.command<OpenReturn>("/returns", "Open", [](const OpenReturn& request) -> std::optional<std::string> {
      if (request.order_id().empty()) return "set order_id";
      return std::nullopt;
    });
  }
};

struct Payment {
  std::string charge_id;
  std::uint32_t cents_left = 0;

  void apply(const Charged& event) {
    charge_id = event.charge_id();
    cents_left = event.cents();
  }
  void apply(const PaidBack& event) { cents_left -= event.cents(); }
  void apply(const Declined&) {}
  void apply(const ReturnRefused&) {}
};

struct Payments : steps::PaymentsWith<Payment> {
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(24)}};

  ChargeResult charge(const Sold& order, Step& step) override {
    const auto charge = bank.post(step, "/charges", {{"amount", order.cents()}, {"order", order.order_id()}});
    if (charge.is_declined()) return Declined{};
    auto charged = from<Charged, "charge_id">(order);
    charged.set_charge_id(charge.text("id"));
    return charged;
  }

  PayBackResult pay_back(const ReturnOpened& part, Step& step, const Payment& payment) override {
    if (part.cents() == 0 || part.cents() > payment.cents_left) return from<ReturnRefused>(part);
    const auto refund = bank.post(
        step, "/refunds", {{"charge", payment.charge_id}, {"amount", part.cents()}, {"return", part.return_id()}});
    if (refund.is_declined()) return from<ReturnRefused>(part);
    return from<PaidBack>(part);
  }
};

}  // namespace aftersale
