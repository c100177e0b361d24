// A compensation waits for its step's outcome beside other steps, in a loop, and while its step polls.
#include "card.hpp"
#include "contract/undo_loops.hpp"
#include "fallback.steps.hpp"
#include "quadrille/testing/message.hpp"
#include "quadrille/testing/provider.hpp"
#include "recharge.steps.hpp"
#include "withdrawal.steps.hpp"

#include <gmock/gmock.h>

namespace waiting {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using quadrille::from;
using quadrille::Step;

/// A bank whose charges fail after their call, until `is_broken` is cleared.
struct Bank {
  template <class Charged>
  Charged charge(Step& step, std::uint32_t broken_round = 1) {
    const auto request = "round " + std::to_string(step.round().number);
    Charged charged;
    charged.set_charge_id(step.call(request, [&](const auto& key) { return fake.create_charge(key, request, 300); },
                                    {.keeps_keys = std::chrono::hours(6)}));
    if (is_broken && step.round().number == broken_round)
      throw quadrille::Error(quadrille::Disposition::park, "broken");
    return charged;
  }
  void refund(Step& step, const std::string& id) {
    step.call("refund " + id, [&](const auto& key) { fake.refund(key, id); }, {.keeps_keys = std::chrono::hours(6)});
  }

  FakeProvider fake;
  bool is_broken = true;
};

TEST(WaitingCompensation, HoldsUpTheOtherStepsOfItsTrigger) {
  using namespace fallback;
  struct Payment : steps::Payment {
    explicit Payment(Bank& shared) : bank(shared) {}
    Charged charge(const Placed&, Step& step) override { return bank.charge<Charged>(step); }
    Invoiced invoice(const Late&, Step& step) override {
      step.call("invoice", [&](const auto& key) { bank.fake.send(key, "invoice"); },
                {.keeps_keys = std::chrono::hours(6)});
      return {};
    }
    Refunded refund(const Charged& charged, Step& step) override {
      return bank.refund(step, charged.charge_id()), Refunded();
    }
    Bank& bank;
  };
  struct Clock : steps::Clock {
    Shipped ship(const Charged&, Step&) override { return {}; }
  };
  Bank bank;
  Choreography system;
  system.add<steps::Order>().add<Clock>().add(std::make_unique<Payment>(bank));
  system.when(message<Buy>("id: '1'"));
  system.advance(1h);
  EXPECT_EQ(bank.fake.requests(), 1U) << "an open call of Invoice would make Charge wait for Refund";
  bank.is_broken = false;
  system.retry("payment").advance(1h);
  EXPECT_EQ(system.count<Refunded>(), 1);
  EXPECT_EQ(bank.fake.balance(), 0);
}

TEST(WaitingCompensation, IsStuckWhenTheTimerOfItsStepIsCancelled) {
  using namespace withdrawal;
  struct Payment : steps::Payment {
    Charged charge(const quadrille::v1::Timer&, Step& step) override {
      step.call("charge", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      throw quadrille::NotYet("the bank has not confirmed");
    }
    Dropped drop(const Late&, Step&) override { return {}; }
    Refunded refund(const Charged&, Step&) override { return {}; }
  };
  struct Clock : steps::Clock {
    Shipped ship(const Charged&, Step&) override { return {}; }
  };
  Choreography system;
  const auto saga = system.add<steps::Order>().add<Clock>().add<Payment>().when(message<Buy>("id: '1'"));
  system.advance(1h).expect_state(saga, SagaState::stuck);
  EXPECT_EQ(system.count<Cancelled>(), 0);
}

TEST(PostponedTimer, IsStuckAfterAnHourAndStillRuns) {
  using namespace withdrawal;
  static bool is_limited = true;
  is_limited = true;
  struct Payment : steps::Payment {
    Charged charge(const quadrille::v1::Timer&, Step&) override {
      if (is_limited) throw quadrille::RetryAfter(2h, "the quota is used up");
      return {};
    }
    Dropped drop(const Late&, Step&) override { return {}; }
    Refunded refund(const Charged&, Step&) override { return {}; }
  };
  Choreography system;
  const auto saga = system.add<steps::Order>().add<Payment>().when(message<Buy>("id: '1'"));
  system.advance(1h).expect_state(saga, SagaState::stuck);
  is_limited = false;
  EXPECT_EQ(system.advance(2h).count<Charged>(), 1);
}

/// The first round is doubted and refunded. Returns the saga.
std::string recharge_once(Choreography& system, Bank& bank) {
  using namespace recharge;
  struct Order : steps::Order {
    RetryResult retry(const Refunded&, Step&) override { return Again(); }
  };
  struct Payment : steps::Payment {
    explicit Payment(Bank& shared) : bank(shared) {}
    Charged charge(const Due&, Step& step) override { return bank.charge<Charged>(step, 2); }
    RefundResult refund(const Charged& charged, Step& step, const Undo& cause) override {
      bank.refund(step, charged.charge_id());
      if (cause.has_refused()) return Aborted();
      return Refunded();
    }
    Bank& bank;
  };
  struct Risk : steps::Risk {
    CheckResult check(const Charged&, Step& step) override {
      if (step.round().number == 1) return Doubted();
      return Checked();
    }
  };
  struct Shipping : steps::Shipping {
    ShipResult ship(const Checked&, Step&) override { return Shipped(); }
  };
  system.add<Order>().add(std::make_unique<Payment>(bank)).add<Risk>().add<Shipping>();
  return system.when(message<Buy>("id: '1'"));
}

TEST(CompensationInALoop, StopsARoundThatATimeoutHasOvertaken) {
  Bank bank;
  bank.is_broken = false;
  Choreography system;
  const auto saga = recharge_once(system.delay<recharge::Again>(20min), bank);
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(bank.fake.balance(), 0);
  EXPECT_EQ(system.count<recharge::Charged>(), 1);
}

TEST(CompensationInALoop, IsEndedOnlyFromBesideTheLoop) {
  auto model = quadrille::contract::read(std::vector{recharge::Buy::descriptor()->file()}).model;
  const auto& refund = *model.find_participant("payment")->find_step("Refund");
  const quadrille::contract::UndoLoop loop{{"recharge.Refunded"}, {"recharge.Refused"}};
  EXPECT_EQ(undo_loop(model, refund), loop);
  for (auto& step : model.participants.front().steps) step.location.file = "order.proto";
  EXPECT_EQ(undo_loop(model, refund, false), loop);
  EXPECT_TRUE(undo_loop(model, refund).ended_by.empty());
  model.participants.back().steps.front().triggers.emplace_back("recharge.Again");  // each round has its own timeout
  EXPECT_TRUE(undo_loop(model, refund, false).ended_by.empty());
}

TEST(WaitingCompensation, IsNotSkippedBecauseItHasUndoneAnEarlierRound) {
  Bank bank;
  Choreography system;
  const auto saga = recharge_once(system, bank);
  system.advance(1h);
  bank.is_broken = false;
  system.retry("payment").advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(bank.fake.ledger().size(), 2U);
  EXPECT_EQ(bank.fake.balance(), 0);
}

TEST(WaitingCompensation, AlsoWaitsForAStepThatPollsAfterItsCall) {
  using namespace card;
  struct Payment : steps::Payment {
    explicit Payment(Bank& shared) : bank(shared) {}
    ChargeResult charge(const OrderPlaced&, Step& step) override {
      PaymentCharged charged;
      charged.set_charge_id(step.call("charge", [&](const auto& key) { return bank.fake.create_charge(key, "1", 300); },
                                      {.keeps_keys = std::chrono::hours(6)}));
      if (bank.is_broken) throw quadrille::NotYet("the bank has not confirmed");
      return charged;
    }
    PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
      return bank.refund(step, charged.charge_id()), PaymentRefunded();
    }
    Bank& bank;
  };
  Bank bank;
  Choreography system;
  system.add<Order>().add(std::make_unique<Payment>(bank)).add<Shipping>();
  const auto saga = system.when(message<PlaceOrder>("order_id: '1'"));
  system.advance(1h);
  bank.is_broken = false;
  system.retry("payment").advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(bank.fake.balance(), 0);
}

}  // namespace
}  // namespace waiting
