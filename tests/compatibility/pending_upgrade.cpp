#include "compatibility/pending_upgrade.hpp"

#include "compatibility/card_provider.hpp"
#include "compatibility/rollout.hpp"
#include "support/patterns/seats/signature.hpp"

#include <algorithm>
#include <atomic>
#include <fstream>
#include <future>
#include <iostream>
#include <map>
#include <set>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

/// An order's id begins with the treatment that it gets.
class PendingUpgrade {
 public:
  explicit PendingUpgrade(const fs::path& old)
      : bank_([this](const auto& request, auto& response) { amend_answer(request, response); }),
        rollout_([this](const fs::path& folder) { return services(folder); }, card_releases(old, migrations_.path())) {
    rollout_.column("shipping", "UPDATE stock SET count = 1000000 WHERE item = 'book'");
    rollout_.start_old_instances();
    for (const auto* name : {"order", "payment"}) urls_[name] = "http://" + rollout_.system().http(name);
  }

  std::vector<std::string> run() {
    std::atomic<bool> is_over = false;
    auto customers = std::async(std::launch::async, [&] {
      for (; !is_over; std::this_thread::sleep_for(std::chrono::milliseconds(250))) place("usual");
    });
    try {
      upgrade();
      is_over = true;
      customers.get();
      finish();
      audit();
      return {};
    } catch (const std::exception& error) {
      is_over = true;
      auto faults = rollout_.column(
          "payment", "SELECT count(*) || ' pending: ' || min(reason) FROM quadrille.waiting GROUP BY left(reason, 15)");
      for (const int instance : {0, 1}) faults.push_back(embedded::tail(rollout_.system().log("payment", instance)));
      faults.emplace_back(error.what());
      return faults;
    }
  }

 private:
  enum class Bank : std::uint8_t { healthy, selective, away };

  void upgrade() {
    rollout_.deploy(root() / "contracts/card");
    rollout_.upgrade("order");
    store_messages();
    upgrade_payment();
    rollout_.upgrade("shipping");
  }

  [[nodiscard]] std::vector<dev::ServiceSpec> services(const fs::path& folder) const {
    std::ofstream(folder / "webhook-key") << webhook_key_;
    std::vector<dev::ServiceSpec> specs;
    for (const auto* name : {"order", "shipping", "payment"})
      specs.push_back({name, folder / "card", {{"QUADRILLE_PARTICIPANT", name}}});
    specs.back().flags = {"--bank-url=" + bank_.url(), "--step-limit=Charge.rate=10/s",
                          "--bank-webhook-key-file=" + (folder / "webhook-key").string()};
    return specs;
  }

  static std::string order_of(const CardProvider::Request& request) {
    return nlohmann::json::parse(request.body).value("order", "");
  }

  void amend_answer(const CardProvider::Request& request, httplib::Response& response) {
    static const std::map<std::string, int> failures{
        {"refused", 400}, {"early", 429}, {"unknown", 500}, {"cancelled", 500}};
    const auto order = order_of(request);
    const auto treatment = order.substr(0, order.find('-'));
    const Bank state = bank_state_;
    if (state != Bank::healthy && failures.contains(treatment)) {
      response.status = failures.at(treatment);
      response.set_header("Retry-After", "30");
    } else if (state == Bank::away) {
      response.status = 503;
    } else if (treatment == "early" || treatment == "unbookable") {
      response.body = nlohmann::json{{"id", CardProvider::id_of(request)}, {"status", "pending"}}.dump();
    }
  }

  void post(const std::string& participant, const std::string& path, const nlohmann::json& json) const {
    const auto body = json.dump();
    const auto signature = seats::signature(webhook_key_, body);
    require(path + " accepts " + body, [&] {
      const auto response =
          httplib::Client(urls_.at(participant))
              .Post(path, {{"Idempotency-Key", signature}, {"X-Signature", signature}}, body, "application/json");
      return response && response->status / 100 == 2;
    });
  }

  std::string place(const std::string& treatment) {
    auto id = treatment + "-" + std::to_string(orders_++);
    const nlohmann::json line{{"item", "book"}, {"count", 1}};
    post("order", "/orders",
         {{"order_id", id}, {"account", "ada"}, {"cents", 100}, {"lines", nlohmann::json::array({line})}});
    return id;
  }

  /// Returns the id of the charge, once the bank has its request.
  [[nodiscard]] std::string await_charge(const std::string& order) const {
    std::string id;
    require("the bank knows " + order, [&] {
      for (const auto& request : bank_.requests())
        if (order_of(request) == order) id = CardProvider::id_of(request);
      return !id.empty();
    });
    return id;
  }

  int count(const std::string& participant, const std::string& rows) {
    return std::stoi(rollout_.column(participant, "SELECT count(*) FROM " + rows).at(0));
  }

  void await_stored(const std::string& condition) {
    require("a message is pending with " + condition,
            [&] { return count("payment", "quadrille.waiting WHERE " + condition) > 0; });
  }

  void store_messages() {
    bank_state_ = Bank::selective;
    rollout_.column("payment",
                    "ALTER TABLE payments ADD CONSTRAINT bookable CHECK (order_id !~ '^unbookable') NOT VALID");
    for (const auto* treatment : {"unbookable", "early"}) {
      const auto charge = await_charge(place(treatment));
      post("payment", "/bank", {{"id", charge}, {"data", {{"charge_id", charge}, {"status", "succeeded"}}}});
    }
    await_stored("step = 'FinishCharge' AND stuck");
    place("unknown");
    place("refused");
    const auto cancelled = place("cancelled");
    static_cast<void>(await_charge(cancelled));
    // The response would wait for the outcome, so this client leaves at its read timeout.
    httplib::Client(urls_.at("order"))
        .Post("/orders/cancel", {{"Idempotency-Key", "cancel " + cancelled}},
              nlohmann::json{{"order_id", cancelled}}.dump(), "application/json");
    await_stored("reason LIKE 'waits for step Charge%'");
    bank_state_ = Bank::away;
    for (int i = 0; i < 200; ++i) place("burst");
    await_stored("reason LIKE 'waits for provider %'");
    await_stored("step = 'Charge' AND attempts = 0");
  }

  /// The bank is away until the instances are replaced, so no message is handled before.
  void upgrade_payment() {
    const std::set<std::string> wanted{"event/call", "event/provider", "event/retry",         "event/retry/parked",
                                       "event/time", "event/turn",     "notice/retry/parked", "notice/saga"};
    std::map<std::string, int> stored;
    require("all kinds of messages are pending", [&] {
      stored.clear();
      for (const auto& name : rollout_.column(
               "payment",
               "SELECT concat_ws('/', kind, waits_for, CASE state WHEN 4 THEN 'parked' END) FROM quadrille.waiting"))
        ++stored[name];
      return std::ranges::all_of(wanted, [&](const auto& name) { return stored.contains(name); });
    });
    std::cout << "pending before the upgrade: " << nlohmann::json(stored) << std::endl;
    rollout_.upgrade("payment");
    bank_state_ = Bank::healthy;
    rollout_.column("payment", "ALTER TABLE payments DROP CONSTRAINT bookable");
    const auto parked = rollout_.column("payment", "SELECT message_id FROM quadrille.waiting WHERE state = 4");
    if (parked.size() != 2) throw std::runtime_error("the upgrade has changed the number of parked messages");
    for (const auto& id : parked)
      Rollout::operate({"parked", "retry", "--participant", "payment", "--message", id, "--why", "repaired",
                        "--nats-url", rollout_.system().nats().url()});
    finish();
  }

  void finish() {
    const int placed = orders_;
    const auto ended =
        "orders WHERE status <> 'placed' AND split_part(order_id, '-', 2)::int < " + std::to_string(placed);
    require("the orders so far have ended", [&] { return count("order", ended) == placed; });
    for (const auto& service : rollout_.system().services())
      require("nothing is pending at " + service.participant,
              [&] { return count(service.participant, "quadrille.waiting") == 0; });
    if (const auto stopped = rollout_.system().ended(); !stopped.empty())
      throw std::runtime_error(stopped.begin()->first + " has stopped");
  }

  void audit() {
    const auto expect = [](const std::string& what, std::int64_t found, std::int64_t wanted) {
      if (found != wanted)
        throw std::runtime_error(what + ": " + std::to_string(found) + " instead of " + std::to_string(wanted));
    };
    std::map<std::string, std::set<std::string>> charge_keys;
    std::set<std::string> refund_keys;
    for (const auto& request : bank_.requests())
      (request.path == "/charges" ? charge_keys[order_of(request)] : refund_keys).insert(request.key);
    // An operator's retry gives a refused call a new key.
    for (const auto& [order, keys] : charge_keys)
      expect("keys of " + order, std::ssize(keys), order.starts_with("refused") ? 2 : 1);
    const int cancelled = count("order", "orders WHERE order_id ~ '^cancelled'");
    expect("charged orders", std::ssize(charge_keys), orders_);
    expect("keys of refunds", std::ssize(refund_keys), cancelled);
    expect("right payments", count("payment", "payments WHERE refunded = (order_id ~ '^cancelled')"), orders_);
    expect("recorded charges", count("payment", "quadrille.events WHERE type ~ 'PaymentCharged$'"), orders_);
    expect("right ends", count("order", "orders WHERE (status = 'cancelled') = (order_id ~ '^cancelled')"), orders_);
    expect("shipped books",
           std::stoi(rollout_.column("shipping", "SELECT 1000000 - count FROM stock WHERE item = 'book'").at(0)),
           orders_ - cancelled);
    std::cout << orders_ << " sagas audited\n";
  }

  const std::string webhook_key_ = new_uuid();
  const embedded::TemporaryFolder migrations_;
  std::atomic<Bank> bank_state_ = Bank::healthy;
  std::atomic<int> orders_ = 0;
  CardProvider bank_;
  Rollout rollout_;
  std::map<std::string, std::string> urls_;
};

}  // namespace

std::vector<std::string> upgrade_pending(const std::filesystem::path& old) { return PendingUpgrade(old).run(); }

}  // namespace quadrille
