// The FakeProvider with responses in a vendor's own form, and with more than charges.
#include "unit/provider/vendors.hpp"

#include "quadrille/testing/explore.hpp"
#include "unit/provider/shop.hpp"

namespace billed {
namespace {

using quadrille::testing::Choreography;
using quadrille::testing::FakeProvider;
using quadrille::testing::message;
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

std::vector<std::string> violations_of(const std::function<std::unique_ptr<quadrille::Participant>()>& payment,
                                       const std::function<void(FakeProvider&)>& describe,
                                       const std::string& item = "lamp") {
  return quadrille::testing::explore_calls([&](Choreography& system, FakeProvider& fake) {
           describe(fake);
           system.add<Order>().add(payment()).add<Shipping>();
           system.when(message<PlaceOrder>("order_id: '1' cents: 305 item: '" + item + "'"));
         })
      .violations;
}

TEST(VendorForms, TheDescriptionsPassTheExplorer) {
  EXPECT_THAT(violations_of([] { return std::make_unique<vendors::Adyen>(); }, describe_adyen), IsEmpty());
  EXPECT_THAT(violations_of([] { return std::make_unique<vendors::PayPal>(); }, describe_paypal), IsEmpty());
}

template <class Vendor>
std::ptrdiff_t completed_after(const std::string& path, const std::string& body) {
  FakeProvider fake;
  fake.responds(path, {.status = 200, .body = body});
  Vendor payment;
  BilledShop shop(payment);
  shop.place("1");
  return shop.count<OrderCompleted>();
}

TEST(VendorForms, OnlyAFinishedPaymentInA200Ships) {
  for (const std::string status : {"succeeded", "processing", "failed"})
    EXPECT_EQ(completed_after<vendors::Stripe>("/v1/payment_intents", R"({"id":"1","status":")" + status + "\"}"),
              status == "succeeded" ? 1 : 0);
  for (const std::string status : {"COMPLETED", "PENDING", "FAILED"}) {
    const auto payment = R"({"id":"1","status":")" + status + "\"}";
    const auto order = R"({"status":"COMPLETED","purchase_units":[{"payments":{"captures":[)" + payment + "]}}]}";
    const int shipped = status == "COMPLETED" ? 1 : 0;
    EXPECT_EQ(completed_after<vendors::PayPal>("/v2/checkout/orders", order), shipped);
    EXPECT_EQ(completed_after<vendors::Square>("/v2/payments", R"({"payment":)" + payment + "}"), shipped);
  }
}

/// The step of the guide at Adyen's paths, with these options.
auto adyen_with(const quadrille::ProviderOptions& options) {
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
  const Provider bank("bank", {.response_headers = {"location"}});
  EXPECT_EQ(result_of([&](Step& step) {
              EXPECT_EQ(bank.post(step, "/charges", {{"amount", 5}}).header("Location"), "/charges/ch_1");
            }),
            "done");
}

TEST(FakedHold, AMissingCaptureOrVoidIsReported) {
  const auto explored = [](bool captures, const std::string& undoing, const std::string& item) {
    const auto payment = [&] {
      const auto bank = std::make_shared<Provider>("bank");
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
  const Provider bank("bank");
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
