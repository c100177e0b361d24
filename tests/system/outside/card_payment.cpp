#include "card_payment.hpp"

#include <httplib.h>

namespace shop::outside {
namespace {

httplib::Client card_network(int port) {
  httplib::Client client("127.0.0.1", port);
  client.set_read_timeout(60);
  return client;
}

bool is_answered(const httplib::Result& result) { return result && result->status == 200; }

}  // namespace

void CardPayment::charge(const std::string& key, const std::string& order, std::uint64_t cents) const {
  if (!is_answered(card_network(port_).Post("/charges/" + key + "?order=" + order + "&cents=" + std::to_string(cents))))
    throw quadrille::Unknown("the charge " + key);
}

void CardPayment::give_back(const std::string& order) const {
  if (!is_answered(card_network(port_).Delete("/charges/" + order))) throw quadrille::Unknown("the refund of " + order);
}

payment::v1::AuthorizeOutcome CardPayment::authorize(const order::v1::OrderPlaced& placed, Step& step) {
  step.call("charge", [&](const std::string& key) { charge(key, step.key(), placed.amount_cents()); }, {.keeps_keys = std::chrono::hours(6)});
  payment::v1::AuthorizeOutcome outcome;
  outcome.mutable_authorized()->set_customer_id(placed.customer_id());
  outcome.mutable_authorized()->set_amount_cents(placed.amount_cents());
  outcome.mutable_authorized()->set_item(placed.item());
  outcome.mutable_authorized()->set_quantity(placed.quantity());
  return outcome;
}

payment::v1::LapseOutcome CardPayment::lapse(const quadrille::v1::Timer&, Step&) {
  payment::v1::LapseOutcome outcome;
  outcome.mutable_settled();
  return outcome;
}

payment::v1::VoidOutcome CardPayment::void_(const inventory::v1::StockRefused& refused, Step& step) {
  step.call("refund", [&](const std::string&) { give_back(step.key()); }, {.keeps_keys = std::chrono::hours(6)});
  payment::v1::VoidOutcome outcome;
  outcome.mutable_voided()->set_reason(refused.reason());
  return outcome;
}

payment::v1::CaptureOutcome CardPayment::capture(const inventory::v1::StockReserved& reserved, Step&) {
  payment::v1::CaptureOutcome outcome;
  outcome.mutable_captured()->set_item(reserved.item());
  outcome.mutable_captured()->set_quantity(reserved.quantity());
  return outcome;
}

}  // namespace shop::outside
