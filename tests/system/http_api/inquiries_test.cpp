// Notices of a step with `or_waits` whose reader asks the provider.
#include "garage.hpp"
#include "quadrille/detail/provider_stand_in.hpp"
#include "quadrille/provider.hpp"

namespace hire {
namespace {

/// Its webhooks may name only the payment, so it asks the bank with a POST. Each failure sends a mail.
struct AskingGarage : Garage {
  AskingGarage() {
    network.serve(&bank);
    on_failure = [this](Step& step) { bank.post(step, "/mails"); };
    inquire = [this](Reader& reader) { return bank.inquire(reader, "/inquiries").text("status"); };
  }
  [[nodiscard]] std::string status() const { return is_paid ? "paid" : is_open ? "processing" : "failed"; }

  std::atomic<bool> is_paid = false;
  std::atomic<bool> is_open = false;
  std::atomic<int> mails = 0;
  quadrille::Provider bank{"bank", {.keeps_keys = std::chrono::hours(6)}};
  quadrille::detail::ProviderStandIn network{[this](const std::string&, const auto& request) {
    if (request.pattern == "/mails") ++mails;
    return request.receive({200, nlohmann::json{{"status", status()}}.dump()});
  }};
};

class Inquiries : public LaterResults {
 protected:
  ~Inquiries() override { stop(); }
  /// Sends a notice, and waits until it has been tried.
  void tell(const std::string& id, const std::string& status = "", const std::string& transfer = "") {
    notify(id, status, transfer);
    static_cast<void>(parked());
  }

  AskingGarage asking_;
};

TEST_F(Inquiries, ARepeatedFailureSendsNoMailAndALatePaymentIsFound) {
  start(asking_);
  book("read");
  for (int copy = 0; copy < 2; ++copy) tell("read");
  EXPECT_EQ(asking_.mails, 1);
  asking_.is_paid = true;
  for (int copy = 0; copy < 2; ++copy) tell("read");
  EXPECT_TRUE(records("read", "LateChargeUndone"));
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(asking_.refunds, 1);
}

TEST_F(Inquiries, InquiryIsSentAgainWhileACancelledPaymentHasNoResult) {
  asking_.is_open = true;
  start(asking_);
  book("1");
  post("/cancel", {{"id", "1"}});
  ASSERT_TRUE(records("1", "Dropped"));
  tell("1");
  asking_.is_paid = true;
  tell("1");
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.events WHERE type = 'hire.ChargedLate'"), "1");
}

TEST_F(Inquiries, InquiryAfterASuccessIsNotTakenForARepetition) {
  asking_.is_paid = true;
  start(asking_);
  book("1");
  tell("1");
  ASSERT_TRUE(records("1", "Handed"));
  asking_.is_paid = false;
  tell("1");
  EXPECT_THAT(parked(), HasSubstr("the failure of a payment that has succeeded"));
}

TEST_F(Inquiries, TheUsualNoticeOfAnImmediateResultRunsNoStep) {
  asking_.on_failure = [this](Step& step) { static_cast<void>(asking_.bank.post(step, "/mails").text("status")); };
  asking_.paid = [this](Charged charged, Step& step) {
    charged.set_account(asking_.bank.post(step, "/invoices").text("status"));
    return charged;
  };
  start(asking_);
  book("declined", "Dropped");
  tell("declined", "failed");
  book("now", "Handed");
  for (int copy = 0; copy < 2; ++copy) tell("now", "paid");
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(asking_.mails, 1);
}

TEST_F(Inquiries, LateSuccessMakesEachCallOnceAlsoOneThatTheChargeHasMade) {
  asking_.on_failure = [this](Step& step) {
    step.call("refresh", [this](const std::string&) { ++asking_.mails; }, {.keeps_keys = std::chrono::hours(6)});
  };
  asking_.paid = [this](Charged charged, Step& step) {
    asking_.on_failure(step);
    step.call("capture", [this](const std::string&) { ++asking_.captures; }, {.keeps_keys = std::chrono::hours(6)});
    return charged;
  };
  start(asking_);
  book("declined", "Dropped");
  tell("declined", "paid");
  EXPECT_TRUE(records("declined", "LateChargeUndone"));
  EXPECT_EQ(asking_.mails, 2);
  EXPECT_EQ(asking_.captures, 1);
  EXPECT_EQ(total("takings"), "1");
}

}  // namespace
}  // namespace hire
