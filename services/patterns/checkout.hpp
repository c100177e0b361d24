#pragma once

#include "checkout.steps.hpp"
#include "quadrille/provider.hpp"

namespace checkout {

using quadrille::from;

struct Order : steps::Order {};

/// Give the step FinishCharge a webhook route with your provider's signature check.
struct Payment : steps::Payment {
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(24)}};

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto charge = bank.post(step, "/charges", {{"amount", order.cents()}, {"order", order.order_id()}});
    auto pending = from<PaymentPending, "charge_id">(order);
    pending.set_charge_id(charge.text(charge.is_declined() ? "error.charge" : "id"));
    if (charge.is_declined()) return step.refuse<PaymentDeclined>(charge.text("error.message"), pending);
    if (charge.text("status") != "succeeded") return pending;
    return from<PaymentCharged>(pending);
  }

  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    if (notice.status() == "succeeded") return reader.succeeded(notice.charge_id());
    if (notice.status() == "failed") return reader.failed(notice.charge_id());
    return reader.still_open();
  }

  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (!step.meaning().has_succeeded()) return step.refuse<PaymentDeclined>("the payment failed");
    if (state.has<PaymentPending>()) return from<PaymentCharged>(state.last<PaymentPending>(), notice);
    return from<PaymentCharged, "item">(notice);  // it was declined at once, so it is refunded and nothing is shipped
  }

  void withdraw_charge(const PaymentPending& pending, Step& step) override {
    bank.post(step, {"/charges/{}/cancel", pending.charge_id()});
  }

  PaymentRefunded refund(const PaymentCharged& charged, Step& step, const ShipmentRefused& refused) override {
    bank.post(step, "/refunds", {{"charge", charged.charge_id()}});
    return from<PaymentRefunded>(refused);
  }
};

struct Shipping : steps::Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    if (step.take("stock/" + order.item(), 1)) return ParcelShipped{};
    return step.refuse<ShipmentRefused>("out of stock", order);
  }
};

}  // namespace checkout
