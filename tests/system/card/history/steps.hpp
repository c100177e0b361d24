// The card example with accounts and a read model. An order has the bug of its name, unless FIXED is set.
#pragma once

#include "card/steps.hpp"

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <thread>

namespace card {

inline std::string variable(const char* name) {
  const auto* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
  return value == nullptr ? "" : value;
}

inline bool has_bug(const std::string& key, const std::string& bug) { return key == bug && variable("FIXED").empty(); }

struct PlantedPayment : Payment {
  using Verdict = quadrille::ProviderVerdict;
  static inline thread_local std::string charged_order;

  static Verdict judge(const quadrille::ProviderResponse& response) {
    if (response.header("Content-Type") != "application/json") return Verdict::unknown;
    if (has_bug(charged_order, "declined")) return Verdict::declined;
    if (has_bug(charged_order, "accepted")) return Verdict::success;
    static std::atomic<bool> has_failed = false;
    return has_bug(charged_order, "retried") && !has_failed.exchange(true) ? Verdict::not_applied : Verdict::by_status;
  }
  quadrille::Provider judged_bank{
      "judged", {.keeps_keys = std::chrono::hours(6), .url = variable("QUADRILLE_BANK_URL"), .judge = judge}};

  ChargeResult charge(const OrderPlaced& order, Step& step) override {
    charged_order = step.key();
    const auto charge = judged_bank.post(step, "/charges", {{"amount", order.cents()}, {"order", order.order_id()}});
    if (charge.is_declined()) return Step::refuse<PaymentDeclined>("declined");
    if (step.key() == variable("UNEXPECTED"))
      throw quadrille::Error(quadrille::Disposition::park, "unexpected \"" + charge.text("status") + "\"");
    auto payment = quadrille::from<PaymentPending, "charge_id">(order);
    payment.set_charge_id(charge.text("id"));
    if (charge.text("status") == "pending") return payment;
    return book(payment, step);
  }

  FinishChargeResult finish_charge(const PaymentNotice& notice, Step& step, const State& state) override {
    if (has_bug(step.key(), "ignored")) return step.already_recorded();
    if (has_bug(step.key(), "thrown")) throw quadrille::Error(quadrille::Disposition::park, "unexpected status");
    if (has_bug(step.key(), "unbooked")) return quadrille::from<PaymentCharged>(state.last<PaymentPending>());
    return Payment::finish_charge(notice, step, state);
  }

  void withdraw_charge(const PaymentPending& payment, Step& step) override {
    if (has_bug(step.key(), "kept")) return;
    bank.post(step, {"/charges/{}/cancel", has_bug(step.key(), "misnamed") ? step.key() : payment.charge_id()});
  }
};

struct Account {
  Points points;

  template <class Event>
  void apply(const Event& event) {
    points.set_account(event.account());
    points.set_total(event.points() + (has_bug(event.account(), "overwritten") ? 0 : points.total()));
  }
  [[nodiscard]] Points snapshot() const { return points; }
  void restore(const Points& stored) {
    if (!has_bug(stored.account(), "restored")) points = stored;
  }
};

struct Wallet : steps::WalletWith<Account> {
  void routes(quadrille::Edge& edge) const override {
    edge.view<Folded>("/points", [](const std::string&, const Account& account) { return account.points; });
  }
  PointsGranted grant(const GrantPoints& command, Step& /*step*/, const Account& /*account*/) override {
    return quadrille::from<PointsGranted>(command);
  }
  OrderRewarded reward(const OrderPlaced& order, Step& step, const Account& account) override {
    if (has_bug(order.order_id(), "early") && account.points.total() == 0) throw quadrille::NotYet("a grant");
    if (has_bug(order.order_id(), "hung"))
      while (std::filesystem::exists(variable("WALLET_HANGS"))) std::this_thread::sleep_for(std::chrono::seconds(1));
    OrderRewarded rewarded;
    rewarded.set_points(account.points.total() >= (has_bug(order.order_id(), "threshold") ? 101 : 100) ? 2 : 1);
    rewarded.set_ordered_us(step.trigger_time().time_since_epoch() / std::chrono::microseconds(1));
    return rewarded;
  }
};

/// Adds a row for each event, so that an event which is applied twice shows.
struct Ledger : steps::Ledger {
  static void note(Step& step, const std::string& text) {
    step.query("INSERT INTO entries VALUES ($1, $2, $3)", step.key(), text,
               step.trigger_time().time_since_epoch() / std::chrono::microseconds(1));
  }
  void note_granted(const PointsGranted& event, Step& step) override {
    if (step.key() == "threshold" && std::filesystem::exists(variable("LEDGER_FAILS")))
      throw quadrille::Error(quadrille::Disposition::park, "the ledger fails");
    if (step.key() == "threshold" && std::filesystem::exists(variable("LEDGER_CRASHES"))) std::_Exit(1);
    if (step.key() == "retried" && std::filesystem::exists(variable("LEDGER_FAILS")))
      throw std::runtime_error("the ledger is busy");
    note(step, event.email());
  }
  void note_rewarded(const OrderRewarded& /*event*/, Step& step) override {
    // Bob's account is in an event store, and his order in an archive.
    const bool is_early = step.key() == "bob" && step.query("SELECT 1 FROM entries WHERE key = 'old'").empty();
    if (is_early) throw quadrille::NotYet("its order");
    note(step, "rewarded");
  }
  void note_placed(const OrderPlaced& /*event*/, Step& step) override { note(step, "placed"); }
};

}  // namespace card
