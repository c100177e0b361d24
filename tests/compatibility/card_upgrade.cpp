#include "compatibility/card_upgrade.hpp"

#include "compatibility/card_provider.hpp"
#include "compatibility/rollout.hpp"

#include <csignal>
#include <iostream>
#include <map>
#include <set>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

class CardUpgrade {
 public:
  explicit CardUpgrade(const fs::path& old)
      : rollout_([this](const fs::path& folder) { return services(folder); }, card_releases(old, migrations_.path())) {}

  std::vector<std::string> run() try {
    rollout_.start_old_instances();
    rollout_.deploy(root() / "contracts/card");
    upgrade_payment_after_a_kill();
    for (const std::string name : {"shipping", "order"}) {
      place_orders_with_calls_in_flight();
      rollout_.upgrade(name);
      finish(name + " is upgraded");
    }
    audit();
    return faults_;
  } catch (const std::exception& error) {
    faults_.emplace_back(error.what());
    for (const int instance : {0, 1}) faults_.push_back(embedded::tail(rollout_.system().log("payment", instance)));
    return faults_;
  }

 private:
  static constexpr int orders_per_phase = 12;

  [[nodiscard]] std::vector<dev::ServiceSpec> services(const fs::path& folder) const {
    std::vector<dev::ServiceSpec> specs;
    for (const auto* name : {"order", "payment", "shipping"})
      specs.push_back({name, folder / "card", {{"QUADRILLE_PARTICIPANT", name}, {"QUADRILLE_BANK_URL", bank_.url()}}});
    return specs;
  }

  /// The lamps are sold out, so every third order is refunded.
  static bool is_refunded(int order) { return order % 3 == 0; }

  void place_order() {
    const auto id = std::to_string(orders_);
    const nlohmann::json line{{"item", is_refunded(orders_++) ? "lamp" : "book"}, {"count", 1}};
    const nlohmann::json order{
        {"order_id", id}, {"account", "ada"}, {"cents", 100}, {"lines", nlohmann::json::array({line})}};
    require("order " + id + " is accepted", [&] {
      const auto response = httplib::Client("http://" + rollout_.system().http("order"))
                                .Post("/orders", {{"Idempotency-Key", id}}, order.dump(), "application/json");
      return response && response->status == 201;
    });
  }

  /// Leaves a refund and the charges of all further orders unanswered.
  void place_orders_with_calls_in_flight() {
    bank_.hold_answers("/refunds");
    const auto before_refund = bank_.requests().size();
    place_order();
    require("a refund is in flight", [&] { return bank_.requests().size() >= before_refund + 2; });
    bank_.hold_answers("/");
    for (int i = 1; i < orders_per_phase; ++i) place_order();
    require("the charges are in flight", [&] { return bank_.requests().size() > before_refund + orders_per_phase; });
  }

  /// The new instances have to resend the calls of the old ones, under their keys.
  void upgrade_payment_after_a_kill() {
    place_orders_with_calls_in_flight();
    const auto sent = bank_.requests().size();
    rollout_.upgrade("payment", SIGKILL);
    finish("payment is killed and upgraded");
    if (bank_.requests().size() < sent + orders_per_phase) faults_.emplace_back("the calls were not resent");
  }

  void await_ends(const std::string& phase) {
    require("all sagas have ended, in the phase: " + phase, [&] {
      return std::ssize(rollout_.column("order", "SELECT 1 FROM orders WHERE status <> 'placed'")) == orders_;
    });
    std::cout << phase << ": " << orders_ << " sagas have ended, with " << bank_.requests().size() << " requests"
              << std::endl;
  }

  void expect_no_stop(const std::string& phase) {
    for (const auto& [name, end] : rollout_.system().ended())
      faults_.push_back(phase + ": " + name + " stopped:\n" + embedded::tail(end.log));
  }

  void finish(const std::string& phase) {
    bank_.hold_answers(std::nullopt);
    await_ends(phase);
    expect_no_stop(phase);
  }

  void expect_rows(const std::string& participant, const std::string& query, const std::multiset<std::string>& wanted) {
    const auto rows = rollout_.column(participant, query);
    if (std::multiset(rows.begin(), rows.end()) != wanted)
      faults_.push_back(query + " returns " + nlohmann::json(rows).dump() + ", not " + nlohmann::json(wanted).dump());
  }

  void audit() {
    // The ids of the answers, by the order that was charged or the charge that was refunded. Each key has its own id.
    std::map<std::string, std::set<std::string>> answers;
    for (const auto& request : bank_.requests())
      answers[nlohmann::json::parse(request.body).at(request.path == "/charges" ? "order" : "charge")].insert(
          CardProvider::id_of(request));
    std::multiset<std::string> payments;
    std::multiset<std::string> statuses;
    for (int order = 0; order < orders_; ++order) {
      const auto id = std::to_string(order);
      const auto& charges = answers[id];
      const auto charge = charges.empty() ? "" : *charges.begin();
      if (charges.size() != 1 || answers[charge].size() != (is_refunded(order) ? 1U : 0U))
        faults_.push_back("order " + id + " was charged under " + std::to_string(charges.size()) +
                          " keys, and refunded under " + std::to_string(answers[charge].size()));
      payments.insert(id + " " + charge + (is_refunded(order) ? " true" : " false"));
      statuses.insert(id + (is_refunded(order) ? " cancelled" : " shipped"));
    }
    const int refunds = orders_ / 3;
    expect_rows("payment", "SELECT order_id || ' ' || charge_id || ' ' || refunded FROM payments", payments);
    expect_rows("order", "SELECT order_id || ' ' || status FROM orders", statuses);
    expect_rows("shipping", "SELECT 1000 - count FROM stock WHERE item = 'book'", {std::to_string(orders_ - refunds)});
    std::cout << orders_ << " sagas audited\n";
  }

  const embedded::TemporaryFolder migrations_;
  CardProvider bank_;
  Rollout rollout_;
  int orders_ = 0;
  std::vector<std::string> faults_;
};

}  // namespace

std::vector<std::string> upgrade_card(const std::filesystem::path& old) { return CardUpgrade(old).run(); }

}  // namespace quadrille
