#pragma once

#include "hire.steps.hpp"
#include "operations/recover/saga_rows.hpp"
#include "runtime/webhooks/stored_notice.hpp"
#include "system/http_api/stall.hpp"

#include <gmock/gmock.h>
#include <pqxx/pqxx>

namespace hire {

using quadrille::from;
using quadrille::Step;
using ::testing::HasSubstr;

/// The id of a hire says what its bank does.
struct Garage : steps::Garage {
  ChargeResult charge(const Booked& booked, Step& step) override {
    step.call("charge",
              [&](const std::string&) {
                if (loses_charges) throw quadrille::Unknown("charge");
              },
              {.keeps_keys = std::chrono::hours(6)});
    auto pending = from<Pending, "charge_id">(booked);
    pending.set_charge_id("ch_" + booked.id());
    step.keep_changes();  // those of on_failure
    if (booked.id().starts_with("declined")) on_failure(step);
    if (booked.id().starts_with("declined")) return step.refuse<Declined>("no funds", pending);
    if (booked.id().starts_with("now")) return paid(from<Charged, "transfer">(pending), step);
    return pending;
  }
  Meaning read_charge(const Notice& notice, Reader& reader) override {
    const auto status = notice.status().empty() ? inquire(reader) : notice.status();
    if (status == "processing") return reader.still_open();
    if (status == "returned") return reader.needs_operator("the money has come back");
    return status == "failed" ? reader.failed(notice.transfer()) : reader.succeeded(notice.transfer());
  }
  FinishChargeResult finish_charge(const Notice& notice, Step& step, const State& state) override {
    step.keep_changes();
    const bool has_failed = !step.meaning().has_succeeded() && notice.transfer() != "disputed";
    if (has_failed) on_failure(step);
    if (has_failed) return step.refuse<Declined>("the payment failed", notice);
    if (notice.status() == "authorized")
      step.call("capture", [&](const std::string&) { ++captures; }, {.keeps_keys = std::chrono::hours(6)});
    if (notice.status() == "unreadable" || rejects_notices) throw std::runtime_error("not now");
    step.query("UPDATE orders SET cents = cents + 1 WHERE id = 1");
    step.give("takings", 1);
    if (step.key() == "last" && !step.take("cars", 1)) return step.refuse<Declined>("no car is left");
    if (!state.has<Pending>()) return paid(from<Charged, "account">(notice), step);
    return paid(from<Charged>(state.last<Pending>(), notice), step);
  }
  void withdraw_charge(const Pending& pending, Step& step) override {
    if (withdraw) return withdraw(step);
    step.call("bank", "withdraw",
              [&](const std::string&) {
                if (pending.id() == "lost") throw quadrille::Unknown("withdraw");
                if (pending.id() == "busy") throw quadrille::RetryAfter(std::chrono::hours(1), "too many requests");
                if (pending.id() == "refused") throw quadrille::Error(quadrille::Disposition::park, "it has succeeded");
              },
              {.keeps_keys = std::chrono::hours(6)});
  }
  void note_dispute(const Dispute& dispute, Step& step) override {
    step.query("INSERT INTO disputes VALUES ($1, $2) ON CONFLICT DO NOTHING", dispute.charge_id(), dispute.reason());
  }
  HandResult hand(const Charged&, Step&) override { return Handed{}; }
  Refunded refund(const Charged&, Step& step) override {
    step.call("refund", [&](const std::string&) { ++refunds; }, {.keeps_keys = std::chrono::hours(6)});
    return {};
  }

  std::function<Charged(Charged, Step&)> paid = [](Charged charged, Step&) { return charged; };
  std::function<void(Step&)> on_failure = [](Step&) {};
  std::function<std::string(Reader&)> inquire;  ///< for a notice without a status
  std::function<void(Step&)> withdraw;
  std::atomic<bool> loses_charges = false;
  std::atomic<bool> rejects_notices = false;
  std::atomic<int> captures = 0;
  std::atomic<int> refunds = 0;
};

class LaterResults : public stall::Stall {
 protected:
  LaterResults() {
    const auto verify = [](const auto&) { return true; };
    edge_ = {};
    edge_.command<BookCar>("/hires", "Book");
    edge_.command<CancelHire>("/cancel", "RequestCancel");
    edge_.notice<Notice>("/bank", "FinishCharge",
                         {.id = "data.*.id", .data = "data.*", .verify = verify, .when = {{"type", "batch"}}});
    edge_.notice<Notice>("/bank", "FinishCharge",
                         {.id = "id", .data = "data", .verify = verify, .when = {{"type", "single"}}});
    edge_.notice<Dispute>("/bank", "NoteDispute",
                          {.id = quadrille::no_id, .data = "data", .verify = verify, .when = {{"type", "dispute"}}});
    edge_.notice<Notice>("/brief", "FinishCharge",
                         {.id = quadrille::no_id, .data = "data", .verify = verify, .keep = std::chrono::seconds(1)});
    edge_.notice<Notice>("/minor", "FinishCharge",
                         {.id = quadrille::no_id, .data = "data", .verify = verify, .may_be_dropped = true});
    settings_.first_retry = std::chrono::milliseconds(50);
  }
  ~LaterResults() override { stop(); }

  httplib::Response post(const std::string& path, const nlohmann::json& body, const std::string& caller = "ada") {
    const httplib::Headers headers{
        {"Idempotency-Key", std::to_string(++requests_)}, {"X-User", caller}, {"Content-Type", "application/json"}};
    return send({.method = "POST", .path = path, .headers = headers, .body = body.dump()});
  }
  void notify(const std::string& id, const std::string& status, const std::string& transfer = "",
              const std::string& path = "/bank") {
    const nlohmann::json data{{"charge_id", "ch_" + id}, {"status", status}, {"transfer", transfer}};
    EXPECT_EQ(post(path, {{"id", ++requests_}, {"type", "single"}, {"data", data}}).status, 200);
  }
  void book(const std::string& id, const std::string& awaited = "Pending") {
    ASSERT_EQ(post("/hires", {{"id", id}}).status, 201);
    ASSERT_TRUE(records(id, awaited));
  }
  bool reads(const std::string& query, const std::string& value) {
    return quadrille::eventually([&] { return as_owner(query) == value; });
  }
  bool records(const std::string& id, const std::string& event) {
    return reads("SELECT count(*) FROM quadrille.events WHERE key = '" + id + "' AND type = 'hire." + event + "'", "1");
  }
  /// The reasons of the parked notices, once no other notice is left.
  std::string parked() {
    const std::string notices = " FROM quadrille.waiting WHERE consumer = 'garage/notices'";
    EXPECT_TRUE(reads("SELECT count(*)" + notices + " AND state <> 4", "0"));
    return as_owner("SELECT coalesce(string_agg(key || ': ' || reason, ' ' ORDER BY key), '')" + notices);
  }
  std::string total(const std::string& resource) {
    return as_owner("SELECT coalesce(sum(total), 0) FROM quadrille.quantities WHERE resource = '" + resource + "'");
  }
  /// The calls that `calls list` shows, once no withdrawal is retried any more.
  std::vector<std::string> listed() {
    EXPECT_TRUE(reads("SELECT count(*) FROM quadrille.waiting WHERE kind = 'withdrawal'", "0"));
    std::vector<std::string> calls;
    for (const auto& call : store_->begin()->calls().unknown({}, 100))
      calls.push_back(call.aggregate + " " + call.step);
    return calls;
  }
  std::string stuck_events() {
    return as_owner("SELECT count(*) FROM quadrille.events WHERE type = 'quadrille.v1.StepStuck'");
  }

  Garage garage_;
  int requests_ = 0;
};

}  // namespace hire
