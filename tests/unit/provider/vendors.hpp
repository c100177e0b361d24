#pragma once

#include "quadrille/provider.hpp"
#include "vendors.steps.hpp"

/// Steps for five real APIs. framework/docs/guides/providers.md shows their descriptions.
namespace vendors {

using quadrille::from;
using quadrille::ProviderResponse;
using Verdict = quadrille::ProviderVerdict;

struct Shipping : steps::Shipping {
  ShipResult ship(const PaymentCharged& order, Step& step) override {
    if (order.item() == "book") return ParcelShipped{};
    return step.refuse<ShipmentRefused>("out of stock");
  }
};

inline PaymentPending pending_as(const OrderPlaced& order, const std::string& id) {
  auto pending = from<PaymentPending, "charge_id">(order);
  pending.set_charge_id(id);
  return pending;
}

struct Stripe : steps::Payment {
  static Verdict judge(const ProviderResponse& response) {
    if (response.text("error.type") == "card_error") return Verdict::declined;
    const auto status = response.text("status");
    const bool has_failed = status == "failed" || status == "canceled" || status == "requires_payment_method";
    return has_failed && !response.path.ends_with("/cancel") ? Verdict::declined : Verdict::by_status;
  }
  quadrille::Provider bank{"bank",
                           {.keeps_keys = std::chrono::hours(24),
                            .headers = {{"Stripe-Version", "2025-11-17.clover"}},
                            .judge = judge,
                            .retry_header = "Stripe-Should-Retry"}};

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto payment = bank.post_form(step, "/v1/payment_intents",
                                        {{"amount", order.cents()},
                                         {"currency", "eur"},
                                         {"customer", order.account()},
                                         {"payment_method", order.card()},
                                         {"payment_method_types", nlohmann::json::array({"card"})},
                                         {"confirm", true},
                                         {"error_on_requires_action", true},
                                         {"metadata", {{"order", order.order_id()}}}});
    if (payment.is_declined()) return step.refuse<PaymentDeclined>("the payment was declined");
    auto pending = pending_as(order, payment.text("id"));
    if (payment.text("status") != "succeeded") return pending;
    return from<PaymentCharged>(pending);
  }
  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    if (notice.status() == "succeeded") return reader.succeeded(notice.charge_id());
    if (notice.status() == "requires_payment_method" || notice.status() == "canceled")
      return reader.failed(notice.charge_id());
    return reader.still_open();
  }
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (notice.status() == "succeeded") return from<PaymentCharged>(state.last<PaymentPending>(), notice);
    if (notice.status() == "requires_payment_method" || notice.status() == "canceled")
      return step.refuse<PaymentDeclined>("the payment failed");
    return step.already_recorded();
  }
  void withdraw_charge(const PaymentPending& pending, Step& step) override {
    bank.post_form(step, {"/v1/payment_intents/{}/cancel", pending.charge_id()}, {});
  }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    bank.post_form(step, "/v1/refunds", {{"payment_intent", charged.charge_id()}});
    return from<PaymentRefunded>(charged);
  }
};

struct Adyen : steps::Payment {
  static Verdict judge(const ProviderResponse& response) {
    const auto result = response.text("resultCode");
    if (result == "Refused" || result == "Error" || result == "Cancelled") return Verdict::declined;
    return response.text("errorCode") == "704" ? Verdict::unknown : Verdict::by_status;
  }
  quadrille::Provider bank{
      "bank", {.keeps_keys = std::chrono::hours(24), .token_header = "X-API-Key", .token_scheme = "", .judge = judge}};

  static nlohmann::json request_for(const auto& order) {
    return {{"merchantAccount", "shop"},
            {"reference", order.order_id()},
            {"amount", {{"currency", "EUR"}, {"value", order.cents()}}}};
  }
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    auto request = request_for(order);
    request["returnUrl"] = "https://shop.example/checkout";
    request["paymentMethod"] = {{"type", "scheme"}, {"storedPaymentMethodId", order.card()}};
    request["shopperReference"] = order.account();
    request["shopperInteraction"] = "ContAuth";
    request["recurringProcessingModel"] = "CardOnFile";
    const auto payment = bank.post(step, "/payments", request);
    if (payment.is_declined()) return step.refuse<PaymentDeclined>(payment.text("refusalReason"));
    auto pending = pending_as(order, payment.text("pspReference"));
    if (payment.text("resultCode") != "Authorised") return pending;
    return from<PaymentCharged>(pending);
  }
  /// The status is the member `success` of an AUTHORISATION webhook.
  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    if (notice.status() == "true") return reader.succeeded(notice.charge_id());
    if (notice.status() == "false") return reader.failed(notice.charge_id());
    return reader.still_open();
  }
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (notice.status() == "true") return from<PaymentCharged>(state.last<PaymentPending>(), notice);
    if (notice.status() == "false") return step.refuse<PaymentDeclined>("the payment failed");
    return step.already_recorded();
  }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    bank.post(step, {"/payments/{}/refunds", charged.charge_id()}, request_for(charged));
    return from<PaymentRefunded>(charged);
  }
};

struct PayPal : steps::Payment {
  static Verdict judge(const ProviderResponse& response) {
    const auto issue = response.text("details.0.issue");
    if (issue == "INSTRUMENT_DECLINED" || issue == "TRANSACTION_REFUSED") return Verdict::declined;
    if (response.status >= 300) return issue.ends_with("_IN_PROGRESS") ? Verdict::unknown : Verdict::by_status;
    const bool is_refund = response.path.ends_with("/refund");
    const auto status = response.text(is_refund ? "status" : "purchase_units.0.payments.captures.0.status");
    if (status == "DECLINED" || status == "FAILED" || status == "CANCELLED") return Verdict::declined;
    return response.text("status") == "PAYER_ACTION_REQUIRED" ? Verdict::declined : Verdict::by_status;
  }
  quadrille::Provider bank{"bank",
                           {.keeps_keys = std::chrono::hours(6),
                            .key_header = "PayPal-Request-Id",
                            .judge = judge,
                            .oauth = {{"/v1/oauth2/token"}}}};

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto euros = std::to_string(order.cents() / 100) + "." + std::to_string(100 + order.cents() % 100).substr(1);
    const nlohmann::json unit{{"invoice_id", order.order_id()},
                              {"amount", {{"currency_code", "EUR"}, {"value", euros}}}};
    const auto payment = bank.post(step, "/v2/checkout/orders",
                                   {{"intent", "CAPTURE"},
                                    {"purchase_units", nlohmann::json::array({unit})},
                                    {"payment_source", {{"paypal", {{"vault_id", order.card()}}}}}},
                                   {.headers = {{"Prefer", "return=representation"}}});
    if (payment.is_declined()) return step.refuse<PaymentDeclined>("the payment was declined");
    auto pending = pending_as(order, payment.text("purchase_units.0.payments.captures.0.id"));
    if (payment.text("purchase_units.0.payments.captures.0.status") != "COMPLETED") return pending;
    return from<PaymentCharged>(pending);
  }
  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    if (notice.status() == "COMPLETED") return reader.succeeded(notice.charge_id());
    if (notice.status() == "DECLINED" || notice.status() == "FAILED") return reader.failed(notice.charge_id());
    return reader.still_open();
  }
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (notice.status() == "COMPLETED") return from<PaymentCharged>(state.last<PaymentPending>(), notice);
    if (notice.status() == "DECLINED" || notice.status() == "FAILED")
      return step.refuse<PaymentDeclined>("the payment failed");
    return step.already_recorded();
  }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    bank.post(step, {"/v2/payments/captures/{}/refund", charged.charge_id()});
    return from<PaymentRefunded>(charged);
  }
};

struct Square : steps::Payment {
  static Verdict judge(const ProviderResponse& response) {
    if (response.text("errors.0.category") == "PAYMENT_METHOD_ERROR") return Verdict::declined;
    const auto status = response.text("payment.status") + response.text("refund.status");
    const bool has_failed = status == "FAILED" || status == "REJECTED" || status == "CANCELED";
    return has_failed && !response.path.ends_with("/cancel") ? Verdict::declined : Verdict::by_status;
  }
  quadrille::Provider bank{
      "bank",
      {.keeps_keys = std::chrono::hours(24), .key_header = "", .judge = judge, .key_member = "idempotency_key"}};

  static nlohmann::json money(std::uint32_t cents) { return {{"amount", cents}, {"currency", "EUR"}}; }
  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    const auto payment = bank.post(step, "/v2/payments",
                                   {{"source_id", order.card()},
                                    {"customer_id", order.account()},
                                    {"reference_id", order.order_id()},
                                    {"amount_money", money(order.cents())}});
    if (payment.is_declined()) return step.refuse<PaymentDeclined>("the payment was declined");
    auto pending = pending_as(order, payment.text("payment.id"));
    if (payment.text("payment.status") != "COMPLETED") return pending;
    return from<PaymentCharged>(pending);
  }
  Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
    if (notice.status() == "COMPLETED") return reader.succeeded(notice.charge_id());
    if (notice.status() == "FAILED" || notice.status() == "CANCELED") return reader.failed(notice.charge_id());
    return reader.still_open();
  }
  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (notice.status() == "COMPLETED") return from<PaymentCharged>(state.last<PaymentPending>(), notice);
    if (notice.status() == "FAILED" || notice.status() == "CANCELED")
      return step.refuse<PaymentDeclined>("the payment failed");
    return step.already_recorded();
  }
  void withdraw_charge(const PaymentPending& pending, Step& step) override {
    bank.post(step, {"/v2/payments/{}/cancel", pending.charge_id()});
  }
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    bank.post(step, "/v2/refunds", {{"payment_id", charged.charge_id()}, {"amount_money", money(charged.cents())}});
    return from<PaymentRefunded>(charged);
  }
};

/// Sends a mail for each order, and charges nothing.
struct Mailgun : steps::Payment {
  quadrille::Provider mail{"mail", {.token_scheme = "Basic", .repeats_names = true, .at_most_once = true}};

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    mail.post_form(step, "/v3/shop.example/messages",
                   {{"from", "shop@shop.example"},
                    {"to", nlohmann::json::array({order.account() + "@shop.example", "archive@shop.example"})},
                    {"subject", order.order_id()}});
    return from<PaymentCharged, "charge_id">(order);
  }
  Meaning read_charge(const PaymentNotice&, Reader& reader) override { return reader.still_open(); }
  FinishChargeResult finish_charge(const PaymentNotice&, Step& step) override { return step.already_recorded(); }
  PaymentRefunded refund(const PaymentCharged& charged, Step&) override { return from<PaymentRefunded>(charged); }
};

}  // namespace vendors
