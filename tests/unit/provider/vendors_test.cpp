// The FakeProvider with responses in a vendor's own form, and with more than charges.
#include "unit/provider/vendors.hpp"

#include "quadrille/testing/explore.hpp"
#include "unit/provider/shop.hpp"

namespace billed {
namespace {

using quadrille::testing::Choreography;
using quadrille::testing::FakeProvider;
using quadrille::testing::message;
using quadrille::testing::SagaState;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

void describe_adyen(FakeProvider& fake) {
  fake.charges("/payments", {.amount = "amount.value",
                             .id = "pspReference",
                             .success = R"({"resultCode":"Authorised"})",
                             .decline = R"({"resultCode":"Refused","refusalReason":"Not enough balance"})",
                             .decline_status = 200,
                             .in_progress = {{.status = 422, .body = R"({"errorCode":"704"})"}}});
  fake.refunds("/payments/{}/refunds", {.amount = "amount.value"});
}

void describe_paypal(FakeProvider& fake) {
  fake.charges("/v2/checkout/orders",
               {.amount = "purchase_units.0.amount.value",
                .id = "purchase_units.0.payments.captures.0.id",
                .success = R"({"purchase_units":[{"payments":{"captures":[{"status":"COMPLETED"}]}}]})",
                .decline = R"({"details":[{"issue":"INSTRUMENT_DECLINED"}]})",
                .decline_status = 422,
                .in_progress = {{.status = 422, .body = R"({"details":[{"issue":"ORDER_COMPLETION_IN_PROGRESS"}]})"}}});
  fake.refunds("/v2/payments/captures/{}/refund", {.success = R"({"status":"COMPLETED"})"});
}

template <class Vendor>
std::string buy_at(Choreography& system, const std::string& item) {
  system.add<vendors::steps::Order>().add<Vendor>().template add<vendors::Shipping>();
  return system.when(message<vendors::PlaceOrder>("order_id: '1' cents: 305 item: '" + item + "'"));
}

std::vector<std::string> violations_of(const std::function<std::unique_ptr<quadrille::Participant>()>& payment,
                                       const std::function<void(FakeProvider&)>& describe, const std::string& item) {
  return quadrille::testing::explore_calls([&](Choreography& system, FakeProvider& fake) {
           describe(fake);
           system.add<Order>().add(payment()).add<Shipping>();
           system.when(message<PlaceOrder>("order_id: '1' cents: 305 item: '" + item + "'"));
         })
      .violations;
}

TEST(VendorForms, TheDescriptionsPassTheExplorer) {
  for (const auto& vendor :
       {std::pair(&describe_adyen, &buy_at<vendors::Adyen>), std::pair(&describe_paypal, &buy_at<vendors::PayPal>)}) {
    const auto story = [&](Choreography& system, FakeProvider& fake) {
      vendor.first(fake);
      vendor.second(system, "lamp");
    };
    EXPECT_THAT(quadrille::testing::explore_calls(story).violations, IsEmpty());
  }
}

/// The responses of one vendor.
struct VendorForm {
  std::function<std::string(Choreography&, const std::string& item)> buy;
  std::string charge_path;
  std::string charge_body;  ///< with a % for the status
  std::string paid;
  std::vector<std::string> open;
  std::string failed;
  std::string refund_path;
  std::string pending_refund;
  std::string paid_notice = paid;
  std::string failed_notice = failed;

  /// The state of an order whose charge is answered with this status, after the notice if there is one.
  [[nodiscard]] SagaState state_after(const std::string& status, const std::string& notice = "",
                                      const std::string& item = "book") const {
    FakeProvider fake;
    fake.responds(charge_path, {.body = std::string(charge_body).replace(charge_body.find('%'), 1, status)});
    fake.responds(refund_path, {.body = pending_refund});
    Choreography system;
    const auto saga = buy(system, item);
    if (!notice.empty()) system.when(message<vendors::PaymentNotice>("charge_id: 'p1' status: '" + notice + "'"));
    return system.state(saga);
  }
};

TEST(VendorForms, OnlyAPaidOrderShipsAndEachPendingResultEnds) {
  const std::vector<VendorForm> forms{
      {buy_at<vendors::Stripe>,
       "/v1/payment_intents",
       R"({"id":"p1","status":"%"})",
       "succeeded",
       {"processing", "requires_action"},
       "requires_payment_method",
       "/v1/refunds",
       R"({"status":"pending"})"},
      {buy_at<vendors::Adyen>,
       "/payments",
       R"({"pspReference":"p1","resultCode":"%"})",
       "Authorised",
       {"Pending", "Received"},
       "Refused",
       "/payments/{}/refunds",
       R"({"status":"received"})",
       "true",
       "false"},
      {buy_at<vendors::PayPal>,
       "/v2/checkout/orders",
       R"({"status":"COMPLETED","purchase_units":[{"payments":{"captures":[{"id":"p1","status":"%"}]}}]})",
       "COMPLETED",
       {"PENDING"},
       "DECLINED",
       "/v2/payments/captures/{}/refund",
       R"({"status":"PENDING"})"},
      {buy_at<vendors::Square>,
       "/v2/payments",
       R"({"payment":{"id":"p1","status":"%"}})",
       "COMPLETED",
       {"PENDING", "APPROVED"},
       "FAILED",
       "/v2/refunds",
       R"({"refund":{"status":"PENDING"}})"}};
  for (const auto& form : forms) {
    SCOPED_TRACE(form.charge_path);
    EXPECT_EQ(form.state_after(form.paid), SagaState::completed);
    EXPECT_EQ(form.state_after(form.failed), SagaState::cancelled);
    EXPECT_EQ(form.state_after(form.paid, "", "lamp"), SagaState::cancelled);
    for (const auto& status : form.open) {
      EXPECT_EQ(form.state_after(status), SagaState::running);
      EXPECT_EQ(form.state_after(status, form.paid_notice), SagaState::completed);
      EXPECT_EQ(form.state_after(status, form.failed_notice), SagaState::cancelled);
    }
  }
}

TEST(VendorForms, ACancelledPaymentIsADeclineExceptForItsWithdrawal) {
  const nlohmann::json body{{"status", "canceled"}, {"payment", {{"status", "CANCELED"}}}};
  for (const auto judge : {vendors::Stripe::judge, vendors::Square::judge}) {
    EXPECT_EQ(judge({.path = "/payments", .status = 200, .json = body}), vendors::Verdict::declined);
    EXPECT_EQ(judge({.path = "/payments/{}/cancel", .status = 200, .json = body}), vendors::Verdict::by_status);
  }
}

/// The step of the guide at Adyen's paths, with these options.
auto adyen_with(quadrille::ProviderOptions options) {
  options.keeps_keys = std::chrono::days(7);
  return [options] {
    const auto bank = std::make_shared<Provider>("bank", options);
    auto payment = std::make_unique<WrittenPayment>();
    payment->charging = [bank](const OrderPlaced& order, Step& step) -> ChargeResult {
      if (bank->post(step, "/payments", vendors::Adyen::request_for(order)).is_declined()) return PaymentDeclined();
      return charged_as(order);
    };
    return payment;
  };
}

TEST(VendorForms, AWrongDescriptionFailsTheExplorer) {
  EXPECT_THAT(violations_of(adyen_with({}), describe_adyen, "book"),
              Contains(HasSubstr("takes its decline for a success")));
  const auto hasty = [](const quadrille::ProviderResponse& response) {
    return response.text("resultCode") == "Authorised" ? vendors::Verdict::success : vendors::Verdict::declined;
  };
  EXPECT_THAT(violations_of(adyen_with({.judge = hasty}), describe_adyen, "book"),
              Contains(HasSubstr("takes `in_progress` for an answer")));
  EXPECT_THAT(violations_of(adyen_with({}), describe_adyen, "book"),
              Contains(HasSubstr("`in_progress` for a refusal")));
}

TEST(VendorForms, TheNewIdCanBeInAHeader) {
  FakeProvider fake;
  fake.charges("/charges", {.headers = {{"Location", "/charges/{}"}}});
  const Provider bank("bank", {.keeps_keys = std::chrono::hours(6), .response_headers = {"location"}});
  EXPECT_EQ(result_of([&](Step& step) {
              EXPECT_EQ(bank.post(step, "/charges", {{"amount", 5}}).header("Location"), "/charges/ch_1");
            }),
            "done");
}

TEST(FakedHold, AMissingCaptureOrVoidIsReported) {
  const auto explored = [](bool captures, const std::string& undoing, const std::string& item) {
    const auto payment = [&] {
      const auto bank =
          std::make_shared<Provider>("bank", quadrille::ProviderOptions{.keeps_keys = std::chrono::hours(6)});
      auto written = std::make_unique<WrittenPayment>();
      written->charging = [=](const OrderPlaced& order, Step& step) -> ChargeResult {
        const auto hold = bank->post(step, "/holds", {{"amount", "3.05"}});
        if (hold.is_declined()) return PaymentDeclined();
        return charged_as(order,
                          captures ? bank->post(step, {"/holds/{}", hold.text("id")}).text("id") : hold.text("id"));
      };
      written->refunding = [=](const PaymentCharged& charged, Step& step) {
        if (undoing == "void") bank->post(step, {"/holds/{}", charged.charge_id()}, {}, {.method = "DELETE"});
        if (undoing == "refund") bank->post(step, "/refunds", {{"charge", charged.charge_id()}});
      };
      return written;
    };
    return violations_of(
        payment, [](FakeProvider& fake) { fake.holds("/holds").captures("POST /holds/{}").voids("DELETE /holds/{}"); },
        item);
  };
  EXPECT_THAT(explored(true, "refund", "lamp"), IsEmpty());
  EXPECT_THAT(explored(false, "void", "lamp"), IsEmpty());
  EXPECT_THAT(explored(false, "void", "book"), Contains(HasSubstr("was never captured")));
  EXPECT_THAT(explored(false, "", "lamp"), Contains(HasSubstr("was not reversed")));
  EXPECT_THAT(explored(true, "void", "lamp"), Contains(HasSubstr("refund it instead")));
}

TEST(FakedProvider, CountsDecimalAmountsPartialRefundsAndOtherResources) {
  FakeProvider fake;
  const Provider bank("bank", {.keeps_keys = std::chrono::hours(6)});
  fake.refunds("/refunds", {.partial = true}).creates("PUT /records/{}").deletes("DELETE /records/{}");
  const auto refund = [&](Step& step, const char* amount) {
    bank.post(step, "/refunds", {{"charge", "ch_1"}, {"amount", amount}});
  };
  EXPECT_THAT(result_of([&](Step& step) {
                bank.post(step, "/charges", {{"amount", 10.5}});
                refund(step, "4.00");
                EXPECT_EQ(fake.balance(), 650);
                EXPECT_THAT(fake.violations([](const auto&) { return quadrille::testing::SagaState::cancelled; }),
                            Contains(HasSubstr("only partly reversed")));
                bank.post(step, {"/records/{}", "www"}, {}, {.method = "PUT"});
                bank.post(step, {"/records/{}", "www"}, {}, {.method = "DELETE"});
                refund(step, "6.51");
              }),
              HasSubstr("has the amount 651, and the charge has 650"));
  EXPECT_EQ(fake.ledger().at(1).reversals, 1U);
}

}  // namespace
}  // namespace billed
