// Pending payments at the FakeProvider, and their notices and cancellations in the explorers.
#include "patterns/checkout.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"

#include <gmock/gmock.h>

namespace checkout::explored {
namespace {

using namespace quadrille::testing;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

PaymentNotice notice(const std::string& status, const std::string& id = "{}") {
  return message<PaymentNotice>("charge_id: '" + id + "' status: '" + status + "'");
}

template <class Steps>
void open_shop(Choreography& system, FakeProvider& bank) {
  bank.charges("/charges", {.success = R"({"status":"succeeded"})", .pending = R"({"status":"pending"})"});
  bank.withdraws("/charges/{}/cancel").notifies(notice("succeeded"), notice("failed"));
  system.add<Order>().add<Steps>().template add<Shipping>().resource("shipping", "stock/pen", 5);
}

std::string buy(Choreography& system, const std::string& id = "1") {
  return system.when(message<PlaceOrder>("order_id: '" + id + "' item: 'pen' cents: 300"));
}

template <class Steps>
void story(Choreography& system, FakeProvider& bank) {
  open_shop<Steps>(system, bank);
  buy(system);
}

std::string report_of(const std::function<void(Choreography&, FakeProvider&)>& explored,
                      const ExploreOptions& options = {.depth = 1}) try {
  return explore_saga(explored, options).is_complete ? "" : "the search is incomplete";
} catch (const std::runtime_error& error) {
  return error.what();
}

TEST(PendingCharge, CountsOnlyOnceItIsPaid) {
  FakeProvider bank;
  Choreography system;
  open_shop<Payment>(system, bank);
  const std::vector sagas{buy(system, "1"), buy(system, "2"), buy(system, "3")};
  EXPECT_EQ(bank.balance(), 0);
  EXPECT_THROW(bank.refund("key", "ch_1"), quadrille::Error);
  EXPECT_THROW(bank.finish("ch_9", true), std::runtime_error);
  EXPECT_THROW(bank.charges("/charges", {.pending = "pending"}), std::runtime_error);
  system.when(message<CancelOrder>("order_id: '3'"));
  for (const std::string id : {"ch_1", "ch_2", "ch_3"}) bank.finish(id, id != "ch_2");
  system.when(notice("succeeded", "ch_1"));
  system.when(notice("failed", "ch_2"));
  std::vector<FakeProvider::Status> statuses;
  for (const auto& entry : bank.ledger()) statuses.push_back(bank.status(entry.id));
  using enum FakeProvider::Status;
  EXPECT_THAT(statuses, ElementsAre(applied, failed, withdrawn));
  EXPECT_EQ(bank.balance(), 300);
  system.expect_state(sagas[0], SagaState::completed);
  EXPECT_THAT(bank.violations([&](const std::string& saga) { return system.state(saga); }), IsEmpty());
}

TEST(PendingExplorer, PassesTheCheckoutAndReachesEachEnd) {
  const FakeProvider* provider = nullptr;
  const auto watched = [&](Choreography& system, FakeProvider& bank) {
    provider = &bank;
    story<Payment>(system, bank);
  };
  std::set<std::string> ends;
  const auto pays_for_each_parcel = [&](Choreography& system) {
    const bool is_cancelled = system.count<OrderCancelRequested>() > 0;
    const bool is_late = system.count<LateChargeUndone>() > 0;
    if (is_late) ends.insert(is_cancelled ? "paid after a cancel" : "paid after the timeout");
    if (is_cancelled && system.count<ParcelShipped>() > 0) ends.insert("cancelled too late");
    if (system.count<PaymentPending>() == 0 && system.count<PaymentCharged>() > 0) ends.insert("paid at once");
    for (const auto& entry : provider->ledger()) {
      if (provider->status(entry.id) == FakeProvider::Status::failed) ends.insert("failed");
      if (provider->status(entry.id) == FakeProvider::Status::withdrawn) ends.insert("withdrawn");
    }
    return provider->balance() == 300 * system.count<ParcelShipped>();
  };
  EXPECT_EQ(report_of(watched, {.invariant = pays_for_each_parcel, .depth = 1}), "");
  EXPECT_THAT(ends, ElementsAre("cancelled too late", "failed", "paid after a cancel", "paid after the timeout",
                                "paid at once", "withdrawn"));
  EXPECT_THAT(explore_calls(story<Payment>).violations, IsEmpty());
}

TEST(PendingCharge, ANoticeWaitsForAWithdrawalThatHasNotCommitted) {
  EXPECT_NO_THROW(explore_saga(story<Payment>, {.depth = 2, .max_runs = 500}));
}

struct KeepsLateMoney : Payment {
  LateChargeUndone undo_late_charge(const PaymentChargedLate&, Step&) override { return {}; }
};

struct TakesEveryNoticeForMoney : Payment {
  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    return reader.succeeded(notice.charge_id());
  }
};

struct ThrowsOnAFailure : Payment {
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (notice.status() == "failed") throw quadrille::Error(quadrille::Disposition::park, "unknown status");
    return Payment::finish_charge(notice, step, state);
  }
};

TEST(PendingExplorer, ReportsMistakes) {
  EXPECT_THAT(report_of(story<KeepsLateMoney>),
              AllOf(HasSubstr("was not reversed, and its saga is CANCELLED"), HasSubstr("emits PaymentChargedLate")));
  EXPECT_THAT(report_of(story<TakesEveryNoticeForMoney>), HasSubstr("has not been paid"));
  EXPECT_THAT(report_of(story<ThrowsOnAFailure>), HasSubstr("no step takes the notice of ch_1"));
}

TEST(PendingExplorer, ReportsACompletedSagaWhosePaymentHasFailed) {
  FakeProvider bank;
  Choreography system;
  open_shop<TakesEveryNoticeForMoney>(system, bank);
  buy(system);
  system.when(notice("failed", "ch_1"));
  const auto violations = [&] { return bank.violations([&](const std::string& saga) { return system.state(saga); }); };
  EXPECT_THAT(violations(), ElementsAre(HasSubstr("is still pending, and its saga is COMPLETED")));
  bank.finish("ch_1", false);
  EXPECT_THAT(violations(), ElementsAre(HasSubstr("has failed, and its saga is COMPLETED")));
}

TEST(PendingExplorer, RefusesASecondTypeOfNotice) {
  FakeProvider bank;
  bank.notifies(notice("succeeded"), notice("failed"));
  EXPECT_THROW(bank.notifies(PaymentPending(), PaymentPending()), std::runtime_error);
}

struct ToleratesARefusedWithdrawal : Payment {
  void withdraw_charge(const PaymentPending& pending, Step& step) override {
    const auto answer = bank.post(step, {"/charges/{}/cancel", pending.charge_id()}, {}, {.declines = std::set{400}});
    if (answer.is_declined()) ++refusals;
  }
  static inline int refusals = 0;
};

TEST(PendingExplorer, DeclinesTheWithdrawalOfAPaidCharge) {
  const auto refusing = [](Choreography& system, FakeProvider& bank) {
    open_shop<ToleratesARefusedWithdrawal>(system, bank);
    bank.withdraws("/charges/{}/cancel", {.decline_status = 400});
    buy(system);
  };
  EXPECT_EQ(report_of(refusing), "");
  EXPECT_GT(ToleratesARefusedWithdrawal::refusals, 0);
}

/// Lets its payment fail, and counts each notice of that without ending its wait.
struct CountsFailures : Payment {
  static inline FakeProvider* provider = nullptr;

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    auto result = Payment::charge(order, step);
    for (const auto& entry : provider->ledger()) provider->finish(entry.id, false);
    return result;
  }
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (notice.status() != "failed") return Payment::finish_charge(notice, step, state);
    step.give("failures", 1);
    return step.already_recorded();
  }
};

TEST(PendingExplorer, DeliversANoticeTwice) {
  const auto counts_once = [](Choreography& system) { return system.free("payment", "failures") <= 1; };
  const auto failing = [](Choreography& system, FakeProvider& bank) {
    CountsFailures::provider = &bank;
    story<CountsFailures>(system, bank);
  };
  EXPECT_THAT(report_of(failing, {.invariant = counts_once, .may_change = {"failures"}, .depth = 1}),
              HasSubstr("FAULT: the notice of ch_1 comes twice"));
}

}  // namespace
}  // namespace checkout::explored
