// A pending payment beside store credit, and in a loop that a client can cancel.
#include "pending_credit.steps.hpp"
#include "pending_loop.steps.hpp"
#include "quadrille/provider.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"

#include <gmock/gmock.h>

namespace {

template <class Notice>
void let_charges_wait(quadrille::testing::FakeProvider& bank) {
  using quadrille::testing::message;
  bank.charges("/charges", {.pending = R"({"pending":true})"}).withdraws("/charges/{}/cancel");
  bank.notifies(message<Notice>("charge_id: '{}' is_paid: true"), message<Notice>("charge_id: '{}'"));
}

}  // namespace

namespace pending_credit {
namespace {

using namespace quadrille::testing;
using quadrille::from;

struct Payment : steps::Payment {
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(6)}};

  TakeCreditResult take_credit(const OrderPlaced& order, Step& step) override {
    if (!step.take("credit/" + order.account(), order.credit())) return CreditRefused{};
    return from<CreditTaken>(order);
  }
  CreditReturned return_credit(const CreditTaken& taken, Step& step) override {
    step.give("credit/" + taken.account(), taken.credit());
    return {};
  }

  ChargeResult charge(const CreditTaken&, Step& step) override {
    const auto charge = bank.post(step, "/charges", {{"amount", 300}});
    if (charge.is_declined()) return PaymentDeclined{};
    return message<PaymentPending>("charge_id: '" + charge.text("id") + "'");
  }
  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    return notice.is_paid() ? reader.succeeded(notice.charge_id()) : reader.failed(notice.charge_id());
  }
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step&, const State&) override {
    if (notice.is_paid()) return from<PaymentCharged>(notice);
    return PaymentDeclined{};
  }
  void withdraw_charge(const PaymentPending& pending, Step& step) override {
    bank.post(step, {"/charges/{}/cancel", pending.charge_id()});
  }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    bank.post(step, "/refunds", {{"charge", charged.charge_id()}});
    return {};
  }
};

struct Shipping : steps::Shipping {
  ShipResult ship(const PaymentCharged&, Step&) override { return ParcelShipped{}; }
};

struct TakesWhileItWaits : Payment {
  ChargeResult charge(const CreditTaken& taken, Step& step) override {
    if (!step.take("credit/ada", 100)) return PaymentDeclined{};
    return Payment::charge(taken, step);
  }
};

/// Keeps that credit, and returns it after a failure and with a refund.
struct ReturnsWithTheRefund : TakesWhileItWaits {
  ChargeResult charge(const CreditTaken& taken, Step& step) override {
    step.keep_changes();
    return TakesWhileItWaits::charge(taken, step);
  }
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (!notice.is_paid() && !state.has<PaymentRefunded>()) step.give("credit/ada", 100);
    step.keep_changes();
    return Payment::finish_charge(notice, step, state);
  }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    step.give("credit/ada", 100);
    return Payment::refund(charged, step);
  }
};

struct ReturnsWithTheWithdrawalToo : ReturnsWithTheRefund {
  void withdraw_charge(const PaymentPending& pending, Step& step) override {
    Payment::withdraw_charge(pending, step);
    step.give("credit/ada", 100);
  }
};

template <class Steps>
void explore_credit() {
  const auto story = [](Choreography& system, FakeProvider& bank) {
    let_charges_wait<PaymentNotice>(bank);
    system.add<steps::Order>().add<Steps>().template add<Shipping>().resource("payment", "credit/ada", 1000);
    system.when(message<PlaceOrder>("id: '1' account: 'ada' credit: 30"));
  };
  explore_saga(story, {.depth = 1});
}

TEST(CreditBesideAPendingPayment, IsRightOnlyInAStepOfItsOwn) {
  const auto reports = [](const std::string& change) {
    return ::testing::ThrowsMessage<std::runtime_error>(::testing::HasSubstr("credit/ada of payment by " + change));
  };
  explore_credit<Payment>();
  EXPECT_THAT([] { explore_credit<TakesWhileItWaits>(); },
              ::testing::ThrowsMessage<std::runtime_error>(
                  ::testing::HasSubstr("has changed the resource credit/ada and then waits")));
  EXPECT_THAT([] { explore_credit<ReturnsWithTheRefund>(); }, reports("-100"));
  EXPECT_THAT([] { explore_credit<ReturnsWithTheWithdrawalToo>(); }, reports("100"));
}

}  // namespace
}  // namespace pending_credit

namespace pending_loop {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

struct Invoices : steps::Invoices {
  RepeatResult repeat(const Unpaid&, Step& step) override {
    if (step.round().last) return Abandoned{};
    return Repeated{};
  }
};

struct Payment : steps::Payment {
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(6)}};

  ChargeResult charge(const Due&, Step& step, const State& state) override {
    const auto charge = bank.post(
        step, "/charges", {{"amount", 300}, {"after", state.has<Pending>() ? state.last<Pending>().charge_id() : ""}});
    if (charge.is_declined()) return message<Declined>("charge_id: '" + charge.text("charge") + "'");
    return message<Pending>("charge_id: '" + charge.text("id") + "'");
  }
  Meaning read_charge(const Notice& notice, Reader& reader) override {
    return notice.is_paid() ? reader.succeeded(notice.charge_id()) : reader.failed(notice.charge_id());
  }
  FinishChargeResult finish_charge(const Notice& notice, Step&) override {
    if (notice.is_paid()) return quadrille::from<Charged>(notice);
    return Declined{};
  }
  void withdraw_charge(const Pending& pending, Step& step) override {
    bank.post(step, {"/charges/{}/cancel", pending.charge_id()});
  }
  LateChargeUndone undo_late_charge(const ChargedLate& late, Step& step) override {
    bank.post(step, "/refunds", {{"charge", late.result().charge_id()}});
    return {};
  }
};

std::string issue(Choreography& system, FakeProvider& bank) {
  let_charges_wait<Notice>(bank);
  return system.add<Invoices>().add<Payment>().when(message<IssueInvoice>("id: '1'"));
}

TEST(CancellableLoop, AFailureEndsItsRoundButLeavesTheCancellationOpen) {
  FakeProvider bank;
  Choreography system;
  const auto saga = issue(system, bank);
  system.advance(5min).delay<Declined>(1min).when(message<Notice>("charge_id: 'ch_1'"));
  EXPECT_ANY_THROW(system.when(message<Notice>("charge_id: 'ch_1'")));
  system.advance(7min);
  EXPECT_EQ(system.count<Declined>(), 1);
  EXPECT_EQ(system.count<Lapsed>(), 0) << "the timer of the first round has lost";
  system.advance(5min);
  EXPECT_EQ(system.count<Lapsed>(), 1);
  system.when(message<VoidInvoice>("id: '1'"));
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.count<Lapsed>(), 1);
  EXPECT_EQ(bank.status("ch_3"), FakeProvider::Status::withdrawn);
}

TEST(CancellableLoop, TheNoticeOfAnImmediateDeclineBeginsNoFurtherRound) {
  FakeProvider bank;
  bank.responds("/charges", {.status = 402, .body = R"({"charge":"ch_0"})"});
  Choreography system;
  issue(system.delay<Declined>(1min), bank);
  EXPECT_ANY_THROW(system.when(message<Notice>("charge_id: 'ch_0'")));
  EXPECT_EQ(system.count<Declined>(), 1);
}

TEST(CancellableLoop, TimerDoesNotOvertakeAWithdrawalThatHasNotCommitted) {
  struct Interrupted : Payment {
    void withdraw_charge(const Pending&, Step& step) override {
      step.call("withdraw", [this](const std::string&) { ++withdrawals; }, {.keeps_keys = std::chrono::hours(6)});
      if (is_broken) step.deadline("NoSuchTimer", 1s);
    }
    int withdrawals = 0;
    bool is_broken = true;
  };
  FakeProvider bank;
  Choreography system;
  auto owner = std::make_unique<Interrupted>();
  auto& payment = *owner;
  system.add<Invoices>().add(std::move(owner));
  const auto saga = system.when(message<IssueInvoice>("id: '1'"));
  system.when(message<VoidInvoice>("id: '1'"));
  payment.is_broken = false;
  system.advance(11min).retry("payment").advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(payment.withdrawals, 1);
}

TEST(CancellableLoop, SurvivesEachFault) { explore_saga(issue, {.depth = 1}); }

}  // namespace
}  // namespace pending_loop
