#pragma once

#include "runtime/calls/call_journal.hpp"
#include "runtime/control/acts.hpp"
#include "testing/world.hpp"
#include "unit/provider/client.hpp"

namespace billed {

/// The three participants on virtual time, with a view of the payment's journal and pending messages.
class BilledShop {
 public:
  explicit BilledShop(quadrille::Participant& payment) : paying_(payment) {
    for (auto* role : {&ordering_, &paying_, &shipper_}) world.add(*role);
  }

  /// Only a book is in stock.
  void place(const std::string& id, const std::string& item = "book") {
    world.command(quadrille::testing::message<PlaceOrder>("cents: 300 order_id: '" + id + "' item: '" + item + "'"));
    world.settle();
  }
  template <class Event>
  std::ptrdiff_t count() {
    return std::ranges::count(world.recorded(), Event::descriptor()->full_name(), &quadrille::Event::type);
  }
  std::vector<quadrille::CallRecord> listed() {
    return quadrille::runtime::unknown_calls(*store().begin(), world.clock().now(), 100);
  }
  std::vector<std::string> stuck() {
    std::vector<std::string> reasons;
    for (const auto& message : store().begin()->pending().list("payment", {.stuck = true}, 100))
      reasons.push_back(message.reason);
    return reasons;
  }
  auto away() {
    return quadrille::runtime::away_providers(*store().begin(), "payment", paying_.part.outages(), world.clock().now());
  }
  quadrille::runtime::Acts acts(const std::string& participant = "payment") {
    return {world.actor(participant).store,
            world.clock(),
            {participant, paying_.part.fingerprint()},
            {"the test", "a test"}};
  }
  quadrille::Store& store() { return world.actor("payment").store; }

 private:
  Order order_;
  Shipping shipping_;
  quadrille::testing::Role ordering_{order_};
  quadrille::testing::Role paying_;
  quadrille::testing::Role shipper_{shipping_};

 public:
  quadrille::testing::World world;
};

using ChargeResult = steps::Payment::ChargeResult;

/// A payment whose steps a test writes as functions.
struct WrittenPayment : steps::Payment {
  ChargeResult charge(const OrderPlaced& order, Step& step) override { return charging(order, step); }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    refunding(charged, step);
    return {};
  }

  std::function<ChargeResult(const OrderPlaced&, Step&)> charging;
  std::function<void(const PaymentCharged&, Step&)> refunding = [](const auto&, auto&) {};
};

inline PaymentCharged charged_as(const OrderPlaced& order, const std::string& id = {}) {
  auto charged = quadrille::from<PaymentCharged, "charge_id">(order);
  charged.set_charge_id(id);
  return charged;
}

}  // namespace billed
