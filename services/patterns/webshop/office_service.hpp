#pragma once

#include "office/v1/office.steps.hpp"
#include "patterns/webshop/provider.hpp"

namespace recipes {

using office::v1::MailSent;
using webshop::order::v1::OrderPlaced;
using webshop::payment::v1::PaymentCharged;

struct Office {
  bool mail_sent = false;
  void apply(const MailSent&) { mail_sent = true; }
};

struct OfficeService final : office::v1::steps::OfficeWith<Office> {
  std::string url;  ///< of the mail provider

  MailSent send_mail(const OrderPlaced& order, Step& step, const Office& office) override {
    if (office.mail_sent) return step.already_recorded();
    const httplib::Params mail{{"to", order.account()}, {"subject", "We received order " + order.order_id()}};
    const auto send = [&](const std::string& key) { return post(url, "/mails", key, mail).body; };
    MailSent sent;
    sent.set_mail_id(step.call("mail about " + order.order_id(), send));
    return sent;
  }

  void record_sale(const PaymentCharged& charged, Step& step) override {
    step.query("INSERT INTO sales (order_id, cents) VALUES ($1, $2) ON CONFLICT DO NOTHING", charged.order_id(),
               charged.cents());
  }
};

}  // namespace recipes
