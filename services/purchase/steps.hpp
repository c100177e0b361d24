#pragma once

#include "purchase.quadrille.hpp"

namespace purchase {

using quadrille::from;

template <class Event>
Event because(const std::string& reason) {
  Event event;
  event.set_reason(reason);
  return event;
}

struct Order : OrderSteps<> {
  void routes(quadrille::Edge& edge) const override {
    edge.command<PlaceOrder>("/orders", "Place", [](const PlaceOrder& order) -> std::optional<std::string> {
      if (order.account().empty() || order.item().empty() || order.cents() == 0) return "set account, item and cents";
      return std::nullopt;
    });
    edge.view<Folded>("/orders", [](const std::string&, const State& order) {
      OrderView view;
      view.set_status(order.has<OrderCompleted>() ? "shipped" : "placed");
      if (order.has<OrderCancelled>()) view.set_status("cancelled: " + order.last<OrderCancelled>().reason());
      return view;
    });
  }
};

struct Payment : PaymentSteps<> {
  ChargeResult charge(const OrderPlaced& order, const State& payment, Step& step) override {
    if (!payment.empty()) return step.already_recorded();
    if (step.add("balance/" + order.account(), -std::int64_t{order.cents()})) return from<PaymentCharged>(order);
    return because<PaymentDeclined>("payment declined");
  }

  // After a timeout, the refund can arrive first. It then returns no money and prevents the charge.
  PaymentRefunded refund(const ShipmentRefused& refused, const State& payment, Step& step) override {
    if (payment.has<PaymentRefunded>()) return step.already_recorded();
    const auto& charged = payment.last<PaymentCharged>();
    if (charged.cents() > 0) static_cast<void>(step.add("balance/" + charged.account(), charged.cents()));
    return from<PaymentRefunded>(charged, refused);
  }
};

struct Shipping : ShippingSteps<> {
  ShipResult ship(const PaymentCharged& order, const State& shipping, Step& step) override {
    if (!shipping.empty()) return step.already_recorded();
    if (!step.add("stock/" + order.item(), -1)) return because<ShipmentRefused>("out of stock");
    // The error rolls the step back and parks the message until an operator retries it.
    if (order.item() == "piano") throw quadrille::Error(quadrille::Disposition::park, "no carrier for piano");
    ParcelShipped shipped;
    shipped.set_carrier("post");
    return shipped;
  }

  ShipmentRefused abandon(const OrderExpired&, const State& shipping, Step& step) override {
    if (!shipping.empty()) return step.already_recorded();
    return because<ShipmentRefused>("timed out");
  }
};

}  // namespace purchase
