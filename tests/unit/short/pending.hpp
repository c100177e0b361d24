#pragma once

#include "pending.steps.hpp"
#include "pending_orchestrated.steps.hpp"
#include "pending_pivot.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"

#include <gmock/gmock.h>

/// What the tests of `or_waits` and `cancel` share.
namespace pending {

using quadrille::Step;

/// The effects of a payment step, in their order.
using Effects = std::vector<std::string>;

/// Charges 100 cents at once. Any other amount finishes later.
struct Payment : steps::Payment {
  explicit Payment(Effects& its_effects) : effects(its_effects) {}

  ChargeResult charge(const Placed& order, Step&) override {
    const auto id = "charge_id: 'ch_" + order.id() + "'";
    if (order.cents() == 100) return quadrille::testing::message<Charged>(id);
    return quadrille::testing::message<Pending>(id);
  }
  Meaning read_charge(const Notice& notice, Reader& reader) override {
    if (notice.status() == "processing") return reader.still_open();
    return notice.status() == "failed" ? reader.failed(notice.charge_id()) : reader.succeeded(notice.charge_id());
  }
  FinishChargeResult finish_charge(const Notice& notice, Step& step) override {
    if (notice.status() == "processing") return step.already_recorded();
    if (notice.status() == "failed") return step.refuse<Declined>("no funds");
    return quadrille::from<Charged>(notice);
  }
  void withdraw_charge(const Pending& pending, Step& step) override { send(step, "withdraw " + pending.charge_id()); }
  Refunded refund(const Charged& charged, Step& step, const Unpacked& cause) override {
    send(step, "refund " + charged.charge_id() + ": " + cause.reason());
    return quadrille::from<Refunded>(cause);
  }

  void send(Step& step, const std::string& request) {
    step.call(request, [&](const std::string&) { effects.push_back(request); }, {.keeps_keys = std::chrono::hours(6)});
  }
  Effects& effects;
};

struct Shipping : steps::Shipping {
  ShipResult ship(const Labelled&, Step&) override { return Shipped{}; }
};

inline void add_shop(quadrille::testing::Choreography& system, Effects& effects) {
  system.add<steps::Order>().add(std::make_unique<Payment>(effects)).add<Shipping>().add<steps::Labels>();
}

/// Every payment finishes later.
struct Desk : pending_pivot::steps::Desk {
  ChargeResult charge(const pending_pivot::Checked& ticket, Step&) override {
    return quadrille::testing::message<pending_pivot::Pending>("charge_id: 'ch_" + ticket.id() + "'");
  }
  Meaning read_charge(const pending_pivot::Notice& notice, Reader& reader) override {
    return reader.succeeded(notice.charge_id());
  }
  FinishChargeResult finish_charge(const pending_pivot::Notice& notice, Step&) override {
    return quadrille::from<pending_pivot::Charged>(notice);
  }
  void withdraw_charge(const pending_pivot::Pending& pending, Step& step) override {
    step.call("withdraw", [&](const std::string&) { withdrawn.push_back(pending.charge_id()); },
              {.keeps_keys = std::chrono::hours(6)});
  }
  Effects withdrawn;
};

struct Deposits : pending_orchestrated::steps::Payment {
  explicit Deposits(Effects& its_effects) : effects(its_effects) {}

  ChargeResult charge(const pending_orchestrated::ChargeCard&, Step&) override {
    return pending_orchestrated::Pending{};
  }
  Meaning read_charge(const pending_orchestrated::Notice&, Reader& reader) override { return reader.succeeded(""); }
  FinishChargeResult finish_charge(const pending_orchestrated::Notice&, Step&) override {
    return pending_orchestrated::Charged{};
  }
  void withdraw_charge(const pending_orchestrated::Pending&, Step& step) override {
    step.call("withdraw", [&](const std::string&) { effects.emplace_back("withdraw"); },
              {.keeps_keys = std::chrono::hours(6)});
  }
  pending_orchestrated::Refunded refund(const pending_orchestrated::Charged&, Step& step) override {
    step.call("refund", [&](const std::string&) { effects.emplace_back("refund"); },
              {.keeps_keys = std::chrono::hours(6)});
    return {};
  }
  Effects& effects;
};

struct Bank : pending_orchestrated::steps::Bank {
  DebitResult debit(const pending_orchestrated::CollectRest&, Step&) override {
    return pending_orchestrated::Requested{};
  }
  Meaning read_debit(const pending_orchestrated::Statement&, Reader& reader) override { return reader.succeeded(""); }
  FinishDebitResult finish_debit(const pending_orchestrated::Statement&, Step&) override {
    return pending_orchestrated::Collected{};
  }
};

inline void add_trips(quadrille::testing::Choreography& system, Effects& effects) {
  system.add<pending_orchestrated::steps::Trip>().add(std::make_unique<Deposits>(effects)).add<Bank>();
}

/// "accepted", or the body of the refusal.
template <class Command>
std::string answer(quadrille::testing::Choreography& system, const std::string& fields) try {
  system.when(quadrille::testing::message<Command>(fields));
  return "accepted";
} catch (const std::runtime_error& refusal) {
  return refusal.what();
}

}  // namespace pending
