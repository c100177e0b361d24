// Steps with `or_waits`.
#include "pending.hpp"

#include "checker/check.hpp"
#include "checker/load.hpp"
#include "checker/report.hpp"
#include "contract/expand.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "open_approval.steps.hpp"
#include "patterns/checkout.hpp"
#include "pending_retry.steps.hpp"
#include "quadrille/testing/explore.hpp"
#include "support/program.hpp"

#include <array>
#include <fstream>

namespace pending::waits {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct OrWaits : ::testing::Test {
  std::string buy(int cents = 300) {
    add_shop(system, effects);
    return system.when(message<Buy>("id: '1' cents: " + std::to_string(cents)));
  }
  std::string notify(const std::string& status) {
    return answer<Notice>(system, "charge_id: 'ch_1' status: '" + status + "'");
  }

  Effects effects;
  Choreography system;
};

TEST_F(OrWaits, NoticeBringsTheResultOnce) {
  const auto saga = buy();
  EXPECT_THAT(notify("processing"), HasSubstr("nothing new"));
  system.expect_state(saga, SagaState::running);
  EXPECT_EQ(notify("paid"), "accepted");
  EXPECT_THAT(notify("paid"), HasSubstr("nothing new"));
  EXPECT_THAT(notify("failed"), HasSubstr("it reports the failure of a payment that has succeeded"));
  system.when(message<Sign>("id: '1'"));
  system.advance(1h).expect_state(saga, SagaState::completed);
  EXPECT_EQ(system.count<Charged>(), 1);
  EXPECT_THAT(effects, IsEmpty());
}

TEST_F(OrWaits, NoticeOfAnImmediateSuccessIsARepetition) {
  buy(100);
  EXPECT_THAT(notify("paid"), HasSubstr("nothing new"));
  EXPECT_THAT(answer<Notice>(system, "charge_id: 'ch_2'"), HasSubstr("No saga waits"));
  EXPECT_EQ(system.count<Charged>(), 1);
  EXPECT_THAT(effects, IsEmpty());
}

TEST_F(OrWaits, TimeoutWithdrawsAndALateSuccessIsRefundedOnce) {
  const auto saga = buy();
  system.advance(16min).expect_state(saga, SagaState::cancelled);
  EXPECT_THAT(effects, ElementsAre("withdraw ch_1"));
  EXPECT_THAT(notify("failed"), HasSubstr("nothing new"));
  EXPECT_EQ(notify("paid"), "accepted");
  EXPECT_THAT(notify("paid"), HasSubstr("nothing new"));
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_THAT(effects, ElementsAre("withdraw ch_1", "refund ch_1: arrived too late"));
  EXPECT_EQ(system.count<Charged>() + system.count<Declined>(), 0);
  EXPECT_EQ(system.count<LateChargeUndone>(), 1);
}

TEST_F(OrWaits, LateSuccessIsOwedUntilItIsUndoneAlsoAfterTheDeadline) {
  const auto saga = buy();
  system.advance(48h).delay<ChargedLate>(1min);
  EXPECT_EQ(notify("paid"), "accepted");
  system.expect_state(saga, SagaState::compensating);
  system.advance(1h).expect_state(saga, SagaState::cancelled);
}

TEST_F(OrWaits, SuccessAfterAFailureIsRefunded) {
  const auto saga = buy();
  EXPECT_EQ(notify("failed"), "accepted");
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(notify("paid"), "accepted");
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_THAT(effects, ElementsAre("refund ch_1: arrived too late"));
}

TEST_F(OrWaits, SuccessBeforeTheCompensationIsUndoneAsUsual) {
  const auto saga = buy();
  system.delay<Unpacked>(1min).advance(901s);
  EXPECT_EQ(notify("paid"), "accepted");
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_THAT(effects, ElementsAre("refund ch_1: timed out"));
}

TEST_F(OrWaits, PivotWithoutACompensationParksALateSuccess) {
  system.add<Desk>().add<pending_pivot::steps::Gate>();
  const auto paid = system.when(message<pending_pivot::BookTicket>("id: 'paid'"));
  const auto late = system.when(message<pending_pivot::BookTicket>("id: 'late'"));
  system.when(message<pending_pivot::Notice>("charge_id: 'ch_paid'"));
  system.advance(1h).expect_state(paid, SagaState::completed);
  system.expect_state(late, SagaState::cancelled);
  EXPECT_EQ(system.count<pending_pivot::Declined>(), 1);
  system.when(message<pending_pivot::Notice>("charge_id: 'ch_late'"));
  EXPECT_THAT(system.stuck("desk"), ElementsAre(HasSubstr("write code for step UndoLateCharge")));
  EXPECT_EQ(system.count<pending_pivot::Issued>(), 1);
}

TEST_F(OrWaits, WhateverEndsTheWaitOfAPivotWithdrawsItsPaymentOnce) {
  auto desk = std::make_unique<Desk>();
  const auto& withdrawn = desk->withdrawn;
  system.add(std::move(desk)).add<pending_pivot::steps::Gate>();
  for (const std::string id : {"paid", "lapsed", "cancelled"})
    system.when(message<pending_pivot::BookTicket>("id: '" + id + "'"));
  system.when(message<pending_pivot::Notice>("charge_id: 'ch_paid'"));
  system.when(message<pending_pivot::CancelTicket>("id: 'cancelled'"));
  system.advance(1h);
  EXPECT_THAT(withdrawn, ElementsAre("ch_cancelled", "ch_lapsed"));
  EXPECT_EQ(system.count<pending_pivot::Dropped>(), 2);
}

struct LosesItsAnswer : Payment {
  using Payment::Payment;
  ChargeResult charge(const Placed&, Step& step) override {
    if (step.key() == "lost") static_cast<void>(phone.post(step, "/calls"));
    return Pending{};
  }
  void withdraw_charge(const Pending& pending, Step& step) override {
    phone.post(step, {"/calls/{}/end", pending.charge_id()});
  }
  quadrille::Provider phone{"phone", {.key_header = "", .at_most_once = true}};
};

TEST_F(OrWaits, OnlyALostAnswerAllowsAWaitWithoutAReference) {
  FakeProvider phone;
  phone.sends("/calls").inject([](const auto&, const auto&) { return FakeProvider::Fault::lose_answer; });
  system.add<steps::Order>().add(std::make_unique<LosesItsAnswer>(effects)).add<Shipping>().add<steps::Labels>();
  const auto saga = system.when(message<Buy>("id: 'lost'"));
  system.advance(12h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.count<Pending>(), 1);
  system.when(message<Buy>("id: 'forgotten'"));
  EXPECT_THAT(system.stuck("payment"), ElementsAre(HasSubstr("correlation field charge_id")));
}

struct Retrying : pending_retry::steps::Payment {
  explicit Retrying(Effects& its_effects) : effects(its_effects) {}
  ChargeResult charge(const pending_retry::Due&, Step& step) override {
    return message<pending_retry::Pending>("charge_id: 'ch_" + std::to_string(step.round().number) + "'");
  }
  Meaning read_charge(const pending_retry::Notice& notice, Reader& reader) override {
    return reader.succeeded(notice.charge_id());
  }
  FinishChargeResult finish_charge(const pending_retry::Notice& notice, Step&) override {
    return quadrille::from<pending_retry::Charged>(notice);
  }
  void withdraw_charge(const pending_retry::Pending& pending, Step& step) override {
    step.call("withdraw", [&](const std::string&) { effects.push_back("withdraw " + pending.charge_id()); },
              {.keeps_keys = std::chrono::hours(6)});
  }
  pending_retry::LateChargeUndone undo_late_charge(const pending_retry::ChargedLate& late, Step& step) override {
    step.call("refund", [&](const std::string&) { effects.push_back(late.result().charge_id()); },
              {.keeps_keys = std::chrono::hours(6)});
    return quadrille::from<pending_retry::LateChargeUndone>(late);
  }
  Effects& effects;
};

struct Invoices : pending_retry::steps::Invoices {
  RepeatResult repeat(const pending_retry::Declined& declined, Step& step) override {
    EXPECT_EQ(declined.charge_id(), "ch_" + std::to_string(step.round().number)) << "from the pending event";
    if (step.round().last) return pending_retry::Abandoned{};
    return pending_retry::Repeated{};
  }
};

TEST_F(OrWaits, OnlyTheCurrentTryOfALoopCounts) {
  system.add<Invoices>().add(std::make_unique<Retrying>(effects));
  const auto saga = system.when(message<pending_retry::IssueInvoice>("id: '1'"));
  system.advance(21min);
  for (const std::string id : {"ch_1", "ch_3", "ch_2"})
    system.when(message<pending_retry::Notice>("charge_id: '" + id + "'"));
  system.advance(1h).expect_state(saga, SagaState::completed);
  EXPECT_EQ(system.count<pending_retry::Charged>(), 1);
  EXPECT_THAT(effects, ElementsAre("withdraw ch_1", "withdraw ch_2", "ch_1", "ch_2"));
}

TEST_F(OrWaits, RepeatedFailureDoesNotForkALoop) {
  struct Failing : Retrying {
    using Retrying::Retrying;
    Meaning read_charge(const pending_retry::Notice& notice, Reader& reader) override {
      return reader.failed(notice.charge_id());
    }
    FinishChargeResult finish_charge(const pending_retry::Notice& notice, Step&) override {
      return quadrille::from<pending_retry::Declined>(notice);
    }
  };
  system.add<Invoices>().add(std::make_unique<Failing>(effects));
  system.when(message<pending_retry::IssueInvoice>("id: '1'"));
  system.away("invoices");
  EXPECT_EQ(answer<pending_retry::Notice>(system, "charge_id: 'ch_1'"), "accepted");
  EXPECT_THAT(answer<pending_retry::Notice>(system, "charge_id: 'ch_1'"), HasSubstr("nothing new"));
  system.back("invoices").advance(1min);
  EXPECT_EQ(system.count<pending_retry::Pending>(), 2);
}

TEST_F(OrWaits, OrchestratorWaitsAndItsResendsBeginNoSecondWait) {
  namespace trips = pending_orchestrated;
  add_trips(system, effects);
  const auto saga = system.when(message<trips::BookTrip>("id: '1'"));
  system.when(message<trips::Notice>("id: '1'"));
  system.advance(20min).when(message<trips::Statement>("id: '1'"));
  system.advance(1h).expect_state(saga, SagaState::completed);
  EXPECT_EQ(system.count<trips::Requested>(), 1);
  const auto late = system.when(message<trips::BookTrip>("id: '2'"));
  system.advance(1h).when(message<trips::Notice>("id: '2'"));
  system.expect_state(late, SagaState::cancelled);
  EXPECT_THAT(effects, ElementsAre("withdraw", "refund"));
}

TEST_F(OrWaits, EveryPaymentIsShippedOrRefundedUnderEveryFault) {
  for (const bool cancels : {false, true}) {
    const auto story = [&](Choreography& explored) {
      effects.clear();
      add_shop(explored, effects);
      explored.when(message<Buy>("id: '1' cents: 300"));
      if (cancels) explored.when(message<CancelOrder>("id: '1'"));
      for (int delivery = 0; delivery < 2; ++delivery) answer<Notice>(explored, "charge_id: 'ch_1' status: 'paid'");
      explored.advance(1h);
      answer<Sign>(explored, "id: '1'");
    };
    const auto adds_up = [&](Choreography& explored) {
      const auto refunds = std::ranges::count_if(effects, [](const auto& one) { return one.starts_with("refund"); });
      return explored.count<Charged>() + explored.count<ChargedLate>() == refunds + explored.count<Shipped>();
    };
    EXPECT_TRUE(explore_saga(story, {.invariant = adds_up, .depth = 1}).is_complete);
  }
}

TEST_F(OrWaits, ExampleOfTheGuideShipsOneOrderAndRefundsACancelledOne) {
  FakeProvider bank;
  bank.charges("/charges", {.success = R"({"status":"pending"})"}).sends("/charges/{}/cancel");
  system.add<checkout::Order>().add<checkout::Payment>().add<checkout::Shipping>().resource("shipping", "stock/pen", 2);
  const auto paid = system.when(message<checkout::PlaceOrder>("order_id: '1' item: 'pen' cents: 300"));
  const auto cancelled = system.when(message<checkout::PlaceOrder>("order_id: '2' item: 'pen' cents: 50"));
  system.when(message<checkout::CancelOrder>("order_id: '2'"));
  for (const auto& entry : bank.ledger())
    if (entry.is_charge)
      system.when(message<checkout::PaymentNotice>("status: 'succeeded' charge_id: '" + entry.id + "'"));
  system.expect_state(paid, SagaState::completed);
  system.expect_state(cancelled, SagaState::cancelled);
  EXPECT_EQ(bank.balance(), 300);
}

TEST_F(OrWaits, ExampleOfTheGuideShipsNoUnpaidOrder) {
  FakeProvider bank;
  system.add<checkout::Order>().add<checkout::Payment>().add<checkout::Shipping>().resource("shipping", "stock/pen", 3);
  for (const std::string status : {"processing", "requires_action", "failed"}) {
    bank.charges("/charges", {.pending = R"({"status":")" + status + "\"}"});
    system.when(message<checkout::PlaceOrder>("item: 'pen' cents: 300 order_id: '" + status + "'"));
  }
  EXPECT_EQ(system.count<checkout::PaymentPending>(), 3);
  EXPECT_EQ(system.count<checkout::ParcelShipped>(), 0);
}

/// The errors and warnings of a contract of this folder, after one replacement.
std::string findings_of(const std::string& name, const std::string& right = "", const std::string& wrong = "") {
  const quadrille::embedded::TemporaryFolder folder;
  auto text = quadrille::content(quadrille::root() / "tests/unit/short" / (name + ".proto"));
  std::ofstream(folder.path() / "saga.proto") << text.replace(text.find(right), right.size(), wrong);
  auto findings = quadrille::checker::check(quadrille::checker::Contracts({folder.path()}, {folder.path()}));
  std::erase_if(findings, [](const auto& one) { return one.severity == quadrille::checker::Severity::note; });
  return findings.empty() ? "" : quadrille::checker::as_text(findings, false);
}

TEST(PendingContracts, AreSound) {
  for (const auto* name :
       {"pending", "pending_pivot", "pending_orchestrated", "pending_retry", "pending_loop", "pending_credit"})
    EXPECT_EQ(findings_of(name), "") << name;
  EXPECT_EQ(findings_of("pending", "rpc Refund(", R"(rpc Lapse(quadrille.v1.Timer) returns (Declined) {
    option (quadrille.v1.step) = { timeout { armed_by: "Charge" after { seconds: 60 } } settles: "Charge" reason: "late" };
  } rpc Refund()"),
            "");
}

TEST(PendingContracts, ATimerFindsItsPendingEventInTheLongForm) {
  const quadrille::contract::Expansion expansion({pending_retry::Pending::descriptor()->file()});
  const auto reading = quadrille::contract::read(expansion.changed());
  EXPECT_EQ(reading.model.find_participant("payment")->find_step("Lapse")->copies, "pending_retry.Pending");
}

TEST(PendingContracts, ACompensationClosesTheWaitOfACallbackWithoutBecomingItsRival) {
  EXPECT_EQ(findings_of("callback"), "");
  // The cancellation stops only a command without an effect by itself.
  EXPECT_THAT(findings_of("callback", "kind: QUERY,", R"(compensated_by: "Release",)"),
              HasSubstr(R"(add stops: "Hear" to Release)"));
}

TEST(PendingContracts, ACompensationThatLosesToACallbackStallsItsSaga) {
  const auto with = [](const std::string& option) {
    return findings_of("callback", "(SeatReleased);", "(SeatReleased) { option (quadrille.v1.step)." + option + "; }");
  };
  EXPECT_THAT(with(R"(settles = "Hear")"), HasSubstr("stalls if the command CancelBooking leads to seats.Release"));
  EXPECT_EQ(with(R"(stops = "Hear")"), "");
}

TEST(PendingContracts, AWaitAndItsTimerMayShareAFailure) {
  EXPECT_EQ(findings_of("callback", R"(, cancel: "CancelBooking")"), "");
  EXPECT_EQ(findings_of("pending_loop", R"("Declined", "Stopped")", R"("Declined", "Lapsed", "Stopped")"), "");
}

TEST(PendingContracts, AHintNamesTheStepThatTheAuthorWrote) {
  const auto findings = findings_of("pending_pivot", "rpc Lapse(", R"(rpc Nudge(quadrille.v1.Timer) returns (Declined) {
    option (quadrille.v1.step) = { kind: RETRIABLE timeout { armed_by: "Charge" after { seconds: 60 } } };
  } rpc Lapse()");
  EXPECT_THAT(findings, HasSubstr("name it in the settles of Charge"));
}

TEST(PendingContracts, AnOrchestratorsCancelCommandHasToCloseTheWaitForAPerson) {
  EXPECT_EQ(findings_of("open_approval"), "");
  EXPECT_THAT(
      findings_of("open_approval", "86400 } };", R"(86400 } cancel: "Drop" }; message Drop { string id = 1; })"),
      HasSubstr("manager.Decide is still accepted after the saga has been cancelled"));
}

struct AskingManager : open_approval::steps::Manager {
  AskResult ask(const open_approval::RequestApproval&, Step&) override { return open_approval::Asked{}; }
  DecideResult decide(const open_approval::Decision&, Step&) override { return open_approval::Approved{}; }
};

TEST(OrchestratedQuery, ADecisionAfterItsTimeoutIsRefused) {
  Choreography system;
  system.add<open_approval::steps::Claim>().add<AskingManager>();
  const auto punctual = system.when(message<open_approval::FileClaim>("id: '1'"));
  const auto late = system.when(message<open_approval::FileClaim>("id: '2'"));
  EXPECT_EQ(answer<open_approval::Decision>(system.advance(59min), "id: '1'"), "accepted");
  EXPECT_THAT(answer<open_approval::Decision>(system.advance(2min), "id: '2'"), HasSubstr("no longer waits"));
  system.expect_state(punctual, SagaState::completed);
  system.expect_state(late, SagaState::cancelled);
}

TEST(PendingContracts, ALateRefundHasTheResendWindowOfTheCompensation) {
  const quadrille::embedded::TemporaryFolder folder;
  auto text = quadrille::content(quadrille::root() / "tests/unit/short/pending.proto");
  const std::string refund = "returns (Refunded);";
  std::ofstream(folder.path() / "saga.proto")
      << text.replace(text.find(refund), refund.size(),
                      "returns (Refunded) { option (quadrille.v1.step) = { resend_within: { seconds: 15 } }; }");
  const quadrille::checker::Contracts contracts({folder.path()}, {folder.path()});
  EXPECT_EQ(contracts.reading().model.find_participant("payment")->find_step("UndoLateCharge")->resend_within, 15s);
}

TEST(PendingContracts, MistakesGetTheirRepair) {
  const std::vector<std::array<std::string, 4>> mistakes{
      {"pending", R"(until: "Notice")", R"(until: "Notize")", R"(write "Notice")"},
      {"pending", R"(, until: "Notice")", "", "needs an `until`"},
      {"pending", R"(until: "Notice")", R"(until: "Sign")", "needs an `until` that no rpc takes"},
      {"pending", R"(event: "Pending")", R"(event: "Declined")", "that is no failure"},
      {"pending", R"(event: "Pending")", R"(event: "Packed")", "needs an `event` that only this step emits"},
      {"pending", "rpc Refund(", "rpc FinishCharge(Sign) returns (Charged); rpc Refund(", "remove or rename that rpc"},
      {"pending_pivot", "kind: PIVOT, ", "", "kind"},
      {"pending_retry", "Notice { string charge_id = 1 [(quadrille.v1.field).key = true];", "Notice { string id = 1;",
       "a field for the provider's id"},
      {"pending_orchestrated", ", timeout: { after: { seconds: 900 } }", "", "waits only one minute"},
      {"pending", R"(cancel: "CancelOrder")", R"(cancel: "Undo")", "declare `message Undo {"},
      {"pending", R"(cancel: "CancelOrder")", R"(cancel: "Buy")", "and no rpc for it"},
      {"pending", "CancelOrder { string id = 1;", "CancelOrder {", "add `string id = 1;`"},
      {"pending", "string reason = 2; uint32 cents = 3; }", "int32 reason = 2; }", "a field `string reason`"},
      {"pending_orchestrated", R"(cancel: "CancelTrip")", R"(cancel: "Undo")", "declare `message Undo {"}};
  for (const auto& [name, right, wrong, hint] : mistakes) EXPECT_THAT(findings_of(name, right, wrong), HasSubstr(hint));
}

}  // namespace
}  // namespace pending::waits
