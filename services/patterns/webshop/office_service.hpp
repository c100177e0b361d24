#pragma once

#include "office/v1/office.steps.hpp"
#include "quadrille/provider.hpp"

namespace recipes {

using office::v1::MailSent;
using webshop::order::v1::OrderPlaced;
using webshop::payment::v1::PaymentCharged;

struct Office {
  bool mail_sent = false;
  void apply(const MailSent&) { mail_sent = true; }
};

struct OfficeService final : office::v1::steps::OfficeWith<Office> {
  quadrille::Provider mailer{"mailer", {.keeps_keys = std::chrono::hours(24)}};

  MailSent send_mail(const OrderPlaced& order, Step& step, const Office& office) override {
    if (office.mail_sent) return step.already_recorded();
    const auto subject = "We received order " + order.order_id();
    MailSent sent;
    sent.set_mail_id(mailer.post_form(step, "/mails", {{"to", order.account()}, {"subject", subject}}).text("id"));
    return sent;
  }

  void record_sale(const PaymentCharged& charged, Step& step) override {
    step.execute("INSERT INTO sales (order_id, cents) VALUES ($1, $2) ON CONFLICT DO NOTHING", charged.order_id(),
                 charged.cents());
  }
};

}  // namespace recipes
