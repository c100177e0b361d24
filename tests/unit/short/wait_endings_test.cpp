// The ways in which a wait ends: by its notices in any order, by a cancellation, and by its timers.
#include "leave.steps.hpp"
#include "lone_payout.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "remittance.steps.hpp"
#include "second_card.steps.hpp"
#include "toll.steps.hpp"

#include <gmock/gmock.h>

#include <set>

namespace wait_endings {

using namespace std::chrono_literals;
using quadrille::testing::Choreography;
using quadrille::testing::message;
using quadrille::testing::SagaState;

constexpr quadrille::CallOptions keeps_keys{.keeps_keys = 24h};

/// False if the command is refused.
template <class Command>
bool is_taken(Choreography& system, const std::string& fields, std::string* error = nullptr) try {
  system.when(message<Command>(fields));
  return true;
} catch (const std::runtime_error& refusal) {
  if (error != nullptr) *error = refusal.what();
  return false;
}

namespace {

/// What the provider has been asked for, under distinct keys.
using Requests = std::map<std::string, std::set<std::string>>;

struct TollTill : toll::steps::Till {
  explicit TollTill(Requests& its_requests) : requests(its_requests) {}
  void call(const std::string& request, Step& step) {
    step.call(request, [&](const std::string& key) { requests[request].insert(key); }, keeps_keys);
  }
  ChargeResult charge(const toll::Booked&, Step&) override { return toll::Pending{}; }
  Meaning read_charge(const toll::Notice& notice, Reader& reader) override {
    return notice.is_paid() ? reader.succeeded(notice.payment()) : reader.failed(notice.payment());
  }
  FinishChargeResult finish_charge(const toll::Notice& notice, Step& step) override {
    call(notice.is_paid() ? "capture " + notice.payment() : "mail", step);
    step.give(notice.is_paid() ? "takings" : "failures", 1);
    step.keep_changes();
    step.needs_no_reversal();
    if (notice.is_paid()) return toll::Charged{};
    return toll::Declined{};
  }
  toll::Refunded refund(const toll::Charged& charged, Step& step) override {
    call("refund " + charged.payment(), step);
    EXPECT_TRUE(step.take("takings", 1));
    return {};
  }
  Requests& requests;
};

struct TollGate : toll::steps::Gate {
  OpenResult open(const toll::Charged&, Step&) override { return toll::Opened{}; }
};

/// a and b: a payment succeeds; f: payment a fails; c: the customer cancels; t: the wait's limit passes.
void expect_exact_books(const std::string& story) {
  SCOPED_TRACE(story);
  Requests requests;
  Choreography system;
  system.add<toll::steps::Desk>().add(std::make_unique<TollTill>(requests)).add<TollGate>();
  const auto saga = system.when(message<toll::BookTrip>("id: '1'"));
  std::set<std::string> paid;
  std::set<std::string> parked;
  for (const char act : story) {
    const std::string payment(1, act == 'f' ? 'a' : act);
    std::string error;
    if (act == 't') system.advance(11min);
    if (act == 'c') is_taken<toll::CancelTrip>(system, "id: '1'");
    if (act == 't' || act == 'c') continue;
    is_taken<toll::Notice>(system, "id: '1' payment: '" + payment + "' is_paid: " + (act == 'f' ? "false" : "true"),
                           &error);
    if (act != 'f') paid.insert(payment);
    if (error.find("paid twice") != std::string::npos) parked.insert(payment);
  }
  system.advance(11min);

  const bool is_sold = story.front() == 'a' || story.front() == 'b';
  system.expect_state(saga, is_sold ? SagaState::completed : SagaState::cancelled);
  for (const auto& payment : paid) {
    const bool is_second = is_sold && payment.front() != story.front();
    EXPECT_EQ(parked.contains(payment), is_second) << payment;
    EXPECT_EQ(requests["capture " + payment].size(), is_second ? 0U : 1U) << payment;
    EXPECT_EQ(requests["refund " + payment].size(), is_sold ? 0U : 1U) << payment;
  }
  EXPECT_EQ(system.free("till", "takings"), is_sold ? 1 : 0);
  const auto first_notice = story.find_first_of("abf");
  const bool fails_first = first_notice != std::string::npos && story[first_notice] == 'f';
  EXPECT_EQ(requests["mail"].size(), fails_first ? 1U : 0U);
  EXPECT_EQ(system.free("till", "failures"), fails_first ? 1 : 0);
  EXPECT_EQ(system.count<toll::Declined>(), story.front() == 'f' || story.front() == 't' ? 1 : 0);
}

TEST(WaitEndings, EveryOrderOfNoticesCancellationsAndTimeoutsLeavesExactBooks) {
  const std::string acts = "abfct";
  for (std::size_t number = 0; number < 625 && !HasFailure(); ++number) {
    std::string story;
    for (std::size_t rest = number; story.size() < 4; rest /= acts.size()) story += acts[rest % acts.size()];
    expect_exact_books(story);
  }
}

struct PickyTill : TollTill {
  using TollTill::TollTill;
  FinishChargeResult finish_charge(const toll::Notice&, Step& step) override {
    step.give("takings", 1);
    return toll::Declined{};
  }
};

TEST(WaitEndings, ALatePaymentThatItsStepRefusesIsNotForgotten) {
  Requests requests;
  Choreography system;
  system.add<toll::steps::Desk>().add(std::make_unique<PickyTill>(requests)).add<TollGate>();
  system.when(message<toll::BookTrip>("id: '1'"));
  system.advance(11min);
  std::string error;
  EXPECT_FALSE(is_taken<toll::Notice>(system, "id: '1' payment: 'a' is_paid: true", &error));
  EXPECT_THAT(error, ::testing::HasSubstr("refuses a payment that has succeeded late"));
  EXPECT_EQ(system.free("till", "takings"), 0);
}

struct PatientTill : second_card::steps::Till {
  ChargeResult charge(const second_card::Opened&, Step&) override { return second_card::Pending{}; }
  Meaning read_charge(const second_card::Notice&, Reader& reader) override { return reader.failed(""); }
  FinishChargeResult finish_charge(const second_card::Notice&, Step&) override { return second_card::Declined{}; }
  void withdraw_charge(const second_card::Pending&, Step& step) override { step.give("withdrawals", 1); }
  second_card::Told tell(const second_card::Declined&, Step&) override { return {}; }
};

TEST(WaitEndings, APaymentThatStaysOpenAfterAFailureIsWithdrawnAtItsLimit) {
  Choreography system;
  const auto saga = system.add<PatientTill>().when(message<second_card::OpenSale>("id: '1'"));
  system.when(message<second_card::Notice>("id: '1'"));
  system.advance(11min).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.free("till", "withdrawals"), 1);
}

struct TransferWallet : remittance::steps::Wallet {
  TakeResult take(const remittance::Requested&, Step& step) override {
    if (step.take("balance", 1000)) return remittance::Taken{};
    return remittance::Lacking{};
  }
  remittance::Returned give_back(const remittance::Taken&, Step& step) override {
    step.give("balance", 1000);
    return {};
  }
};

struct UnstoppablePayouts : remittance::steps::Payouts {
  SendResult send(const remittance::Taken&, Step&) override { return remittance::Sent{}; }
  Meaning read_send(const remittance::Notice&, Reader& reader) override { return reader.succeeded(""); }
  FinishSendResult finish_send(const remittance::Notice&, Step&) override { return remittance::PaidOut{}; }
};

struct StoppablePayouts : UnstoppablePayouts {
  explicit StoppablePayouts(std::function<void()> its_bank) : bank(std::move(its_bank)) {}
  void withdraw_send(const remittance::Sent&, Step& step) override {
    step.give("stopped", 1);
    step.call("stop", [&](const std::string&) { bank(); }, keeps_keys);
  }
  std::function<void()> bank;
};

std::string cancelled_payout(Choreography& system, std::unique_ptr<quadrille::Participant> payouts) {
  system.add<remittance::steps::Desk>()
      .add<TransferWallet>()
      .add(std::move(payouts))
      .resource("wallet", "balance", 1000);
  auto saga = system.when(message<remittance::Withdraw>("id: '1'"));
  is_taken<remittance::Cancel>(system, "id: '1'");
  return saga;
}

TEST(WaitEndings, APayoutThatIsNotStoppedOutlastsItsCancellationAndItsTimeout) {
  for (const bool can_ask : {false, true}) {
    Choreography system;
    const auto refuse = [] { throw quadrille::Error(quadrille::Disposition::park, "it has left"); };
    const auto saga = cancelled_payout(
        system, can_ask ? std::make_unique<StoppablePayouts>(refuse) : std::make_unique<UnstoppablePayouts>());
    system.advance(2h).expect_state(saga, SagaState::running);
    EXPECT_EQ(system.free("wallet", "balance"), 0);
    EXPECT_EQ(system.free("payouts", "stopped"), 0);
    system.when(message<remittance::Notice>("id: '1'"));
    system.expect_state(saga, SagaState::completed);
  }
}

TEST(WaitEndings, APayoutIsCancelledOnlyOnceItsBankHasConfirmedThat) {
  Choreography system;
  bool is_busy = true;
  const auto saga = cancelled_payout(system, std::make_unique<StoppablePayouts>([&] {
                                       if (is_busy) throw quadrille::RetryAfter(1min, "too many requests");
                                     }));
  EXPECT_EQ(system.free("wallet", "balance"), 0);
  is_busy = false;
  system.advance(2min).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.free("wallet", "balance"), 1000);
  EXPECT_EQ(system.free("payouts", "stopped"), 1);
}

struct UndeclaredPayouts : lone_payout::steps::Payouts {
  SendResult send(const lone_payout::Pay&, Step&) override { return lone_payout::Sent{}; }
  Meaning read_send(const lone_payout::Notice&, Reader& reader) override { return reader.succeeded(""); }
  FinishSendResult finish_send(const lone_payout::Notice&, Step&) override { return lone_payout::PaidOut{}; }
  lone_payout::Stopped stop(const lone_payout::StopPayout&, Step& step) override {
    step.give("balance", 1000);
    return {};
  }
};

TEST(WaitEndings, APivotWithoutLateSuccessIsIrreversible) {
  Choreography system;
  system.add<UndeclaredPayouts>().when(message<lone_payout::Pay>("id: '1'"));
  EXPECT_FALSE(is_taken<lone_payout::StopPayout>(system, "id: '1'"));
  EXPECT_TRUE(is_taken<lone_payout::Notice>(system, "id: '1'"));
  EXPECT_EQ(system.count<lone_payout::PaidOut>(), 1);
  EXPECT_EQ(system.free("payouts", "balance"), 0);
}

struct MailingPayouts : UnstoppablePayouts {
  void withdraw_send(const remittance::Sent&, Step& step) override {
    step.call("stop", [](const std::string&) {}, keeps_keys);
    const auto refuse = [](const std::string&) { throw quadrille::Error(quadrille::Disposition::park, "no address"); };
    step.call("mail", refuse, keeps_keys);
  }
};

TEST(WaitEndings, AWithdrawalThatIsRefusedHalfwayNeedsAnOperator) {
  Choreography system;
  cancelled_payout(system, std::make_unique<MailingPayouts>());
  EXPECT_THAT(system.stuck("payouts"), ::testing::ElementsAre(::testing::HasSubstr("no address")));
  EXPECT_EQ(system.free("wallet", "balance"), 0);
}

struct Approvals : leave::steps::Approvals {
  leave::Reminded remind(const quadrille::v1::Timer&, Step& step) override {
    step.call("mail", [&](const std::string& key) { mails->insert(key); }, keeps_keys);
    return {};
  }
  std::shared_ptr<std::set<std::string>> mails = std::make_shared<std::set<std::string>>();
};

TEST(WaitEndings, RemindersRepeatUntilTheWaitEndsInEitherWay) {
  for (const bool approves : {false, true}) {
    Choreography system;
    auto approvals = std::make_unique<Approvals>();
    const auto mails = approvals->mails;
    const auto saga = system.add(std::move(approvals)).when(message<leave::RequestLeave>("request_id: '1'"));
    system.advance(50h);
    if (approves) system.when(message<leave::ApproveLeave>("request_id: '1'"));
    system.advance(200h).expect_state(saga, approves ? SagaState::completed : SagaState::cancelled);
    EXPECT_EQ(system.count<leave::Reminded>(), approves ? 2 : 3);
    EXPECT_EQ(mails->size(), approves ? 2U : 3U);
  }
}

TEST(WaitEndings, RemindersSurviveEveryFault) {
  quadrille::testing::explore_saga(
      [](Choreography& system) { system.add<Approvals>().when(message<leave::RequestLeave>("request_id: '1'")); },
      {.depth = 1});
}

}  // namespace
}  // namespace wait_endings
