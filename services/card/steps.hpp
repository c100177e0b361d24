#pragma once

#include "card.steps.hpp"
#include "quadrille/provider.hpp"
#include "quadrille/signature.hpp"

#include <algorithm>

namespace card {

struct Order : steps::Order {
  void routes(quadrille::Edge& edge) const override {
    edge.command<PlaceOrder>("/orders", "Place", [](const PlaceOrder& order) -> std::optional<std::string> {
      if (order.account().empty() || order.lines().empty() || order.cents() == 0) return "set account, lines and cents";
      for (const auto& line : order.lines())
        if (line.item().empty() || line.count() == 0) return "set item and count in each line";
      return std::nullopt;
    });
    edge.command<CancelOrder>("/orders/cancel", "RequestCancel");
    edge.list<OrdersOf, OrderRow>(
        "/orders", "SELECT order_id, cents, status, reason FROM orders WHERE account = $1 ORDER BY number DESC");
    // A customer orders on her own account, and reaches only her own orders.
    edge.caller_field<PlaceOrder>("account");
    edge.caller_field<OrdersOf>("account");
    edge.access<Folded>(
        [](const std::string& caller, const State& order) { return order.last<OrderPlaced>().account() == caller; });
  }

  OrderPlaced place(const PlaceOrder& order, Step& step) override {
    step.execute("INSERT INTO orders (order_id, account, cents) VALUES ($1, $2, $3)", order.order_id(), order.account(),
                 order.cents());
    return quadrille::from<OrderPlaced>(order);
  }

  OrderCancelled cancel(const OrderPlaced& order, Step& step, const CancelCause& cause) override {
    auto cancelled = quadrille::from<OrderCancelled>(cause);
    step.execute("UPDATE orders SET status = 'cancelled', reason = $2 WHERE order_id = $1", order.order_id(),
                 cancelled.reason());
    return cancelled;
  }

  OrderCompleted complete(const ParcelShipped& parcel, Step& step) override {
    step.execute("UPDATE orders SET status = 'shipped' WHERE order_id = $1", parcel.order_id());
    return OrderCompleted{};
  }
};

struct Payment : steps::Payment {
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(24)}};
  quadrille::Secret key{"bank-webhook-key", "Without it, webhooks are refused", quadrille::Secret::Need::optional};

  void routes(quadrille::Edge& edge) const override {
    const auto verify = quadrille::hmac_signature(key, "X-Signature");
    edge.notice<PaymentNotice>("/bank", "FinishCharge", {.id = "id", .data = "data", .verify = verify});
  }

  static auto book(const PaymentPending& payment, Step& step) {
    step.execute("INSERT INTO payments (order_id, charge_id, cents) VALUES ($1, $2, $3)", step.key(),
                 payment.charge_id(), payment.cents());
    return quadrille::from<PaymentCharged>(payment);
  }

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto charge = bank.post(step, "/charges", {{"amount", order.cents()}, {"order", order.order_id()}});
    auto payment = quadrille::from<PaymentPending, "charge_id">(order);
    payment.set_charge_id(charge.text(charge.is_declined() ? "error.charge" : "id"));
    if (charge.is_declined()) return step.refuse<PaymentDeclined>(charge.text("error.message"), payment);
    if (charge.text("status") != "succeeded") return payment;
    return book(payment, step);
  }

  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    if (notice.status() == "succeeded") return reader.succeeded(notice.charge_id());
    if (notice.status() == "failed") return reader.failed(notice.charge_id());
    if (notice.status() == "refund_failed")
      return reader.needs_operator("the refund failed; repay the customer in another way");
    return reader.still_open();
  }

  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    // A payment that was declined at once has never been pending, and may still be paid. It is then
    // refunded, which needs no lines.
    const auto payment = state.has<PaymentPending>()
                             ? quadrille::from<PaymentPending>(state.last<PaymentPending>(), notice)
                             : quadrille::from<PaymentPending, "lines">(state.last<PaymentDeclined>(), notice);
    if (step.meaning().has_succeeded()) return book(payment, step);
    return step.refuse<PaymentDeclined>("the payment failed", payment);
  }

  void withdraw_charge(const PaymentPending& payment, Step& step) override {
    bank.post(step, {"/charges/{}/cancel", payment.charge_id()});
  }

  PaymentRefunded refund(const PaymentCharged& charged, Step& step, const ShipmentRefused& refused) override {
    bank.post(step, "/refunds", {{"charge", charged.charge_id()}});
    step.execute("UPDATE payments SET refunded = true WHERE order_id = $1", charged.order_id());
    step.log().info("refunded ", charged.cents(), " cents of ", charged.charge_id());
    return quadrille::from<PaymentRefunded>(charged, refused);
  }
};

struct Shipping : steps::Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    std::vector lines(order.lines().begin(), order.lines().end());
    std::ranges::sort(lines, {}, &Line::item);  // so that two orders never wait for each other's rows
    for (const auto& line : lines) {
      const auto taken = step.query("UPDATE stock SET count = count - $2 WHERE item = $1 AND count >= $2 RETURNING 1",
                                    line.item(), line.count());
      if (taken.empty()) {
        step.undo_changes();  // puts the earlier lines back
        return step.refuse<ShipmentRefused>("out of stock: " + line.item(), order);
      }
    }
    return ParcelShipped{};
  }
};

}  // namespace card
