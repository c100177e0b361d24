#pragma once

#include "licence.steps.hpp"
#include "system/http_api/stall.hpp"

#include <gmock/gmock.h>

namespace licence {

struct Sales : steps::Sales {
  RequestResult request(const Bought& bought, Step&) override {
    if (bought.account() == "slow") throw quadrille::RetryAfter(std::chrono::hours(1), "the account is being checked");
    if (bought.at_once()) return Paid{};
    Requested requested;
    requested.set_payment("pay_" + bought.sale_id());
    return requested;
  }
  Meaning read_confirm(const PaymentNotice&, Reader& reader) override { return reader.succeeded(""); }
  Meaning read_book(const TransferNotice& notice, Reader& reader) override {
    return reader.succeeded(names_its_key ? notice.sale_id() : "");
  }
  Paid confirm(const PaymentNotice& notice, Step&) override {
    if (is_broken) throw std::runtime_error("no account of " + notice.payer());
    return {};
  }
  Paid book(const TransferNotice&, Step&) override { return {}; }
  Lapsed cancel(const CancelSale&, Step&) override { return {}; }

  std::atomic<bool> is_broken = false;
  std::atomic<bool> names_its_key = false;
};

/// The service Sales with its HTTP API.
class Shop : public stall::Stall {
 protected:
  Shop() {
    edge_ = {};
    edge_.command<BuyLicence>("/sales", "Buy");
    edge_.command<CancelSale>("/cancel", "Cancel");
  }
  ~Shop() override { stop(); }
  void start() { Stall::start(sales_); }
  void expect_no_start(const std::string& reason) {
    EXPECT_THAT([&] { start(); }, ::testing::ThrowsMessage<quadrille::Error>(::testing::HasSubstr(reason)));
    stop();
  }

  httplib::Response post(const std::string& path, const std::string& body, httplib::Headers headers = {}) {
    headers.emplace("Idempotency-Key", std::to_string(++requests_));
    return send({.method = "POST", .path = path, .headers = std::move(headers), .body = body});
  }
  std::string history(const std::string& sale) {
    return as_owner(
        "SELECT coalesce(string_agg(substr(type, 9), ' ' ORDER BY version), '') FROM quadrille.events "
        "WHERE key = '" +
        sale + "'");
  }
  bool reaches(const std::string& sale, const std::string& events) {
    return quadrille::eventually([&] { return history(sale) == events; });
  }

  Sales sales_;
  int requests_ = 0;
};

}  // namespace licence
