// The seeded simulation on the card example: calls with lost answers, webhooks, cancellations and SQL on PostgreSQL.
#include "card/steps.hpp"
#include "quadrille/testing/database.hpp"
#include "quadrille/testing/message.hpp"
#include "quadrille/testing/provider.hpp"
#include "runtime/control/acts.hpp"
#include "support/places.hpp"
#include "unit/simulation/simulation.hpp"
#include "unit/simulation/stage.hpp"

#include <gtest/gtest.h>

#include <random>

namespace simulation {
namespace {

using quadrille::testing::Database;
using quadrille::testing::FakeProvider;
using quadrille::testing::message;
using quadrille::testing::Role;
using quadrille::testing::SagaState;

class CardShop final : public SimulatedSystem {
 public:
  CardShop() { payment_role_.notice_steps = {"FinishCharge"}; }

  std::vector<Member> members() override {
    return {{order_role_, &orders_.store()}, {payment_role_, &payments_.store()}, {shipping_role_, &stock_.store()}};
  }
  [[nodiscard]] const Roster& roster() const override { return roster_; }

  [[nodiscard]] Schedule schedule(std::uint64_t seed) const override {
    auto schedule = random_schedule(seed, roster_);
    std::mt19937_64 random(seed);
    for (int deed = 0; deed < 4; ++deed) {
      const auto place = schedule.end() - static_cast<std::ptrdiff_t>(random() % (schedule.size() - 2));
      const Decision customer{Act::customer, random() % 2, random() % deeds, 0};
      schedule.insert(place, {{Act::advance, 0, 0, static_cast<std::int64_t>(random() % 2'000)}, customer});
    }
    return schedule;
  }

  /// Payments are pending in two runs of three. The bank loses a part of all requests.
  void begin(Stage& /*stage*/, std::uint64_t seed) override {
    bank_.reset();
    bank_ = std::make_unique<FakeProvider>();
    bank_->limit({.compares_requests = true, .refunds_by_id = true});
    bank_->charges("/charges", {.success = R"({"status": "succeeded"})",
                                .pending = seed % 3 == 0 ? "" : R"({"status": "pending"})"});
    bank_->withdraws("/charges/{}/cancel");
    bank_->inject([random = std::mt19937_64(seed)](const std::string&, const std::string&) mutable {
      using enum FakeProvider::Fault;
      constexpr std::array faults{lose_request, lose_answer, lose_answer, none, none, none, none, none};
      return faults.at(random() % faults.size());
    });
  }

  void act(Stage& stage, const Decision& decision) override {
    const auto order = "order_id: '" + std::to_string(decision.who) + "' ";
    if (decision.act == Act::place) {
      const auto* lamp = decision.what == 1 && decision.number % 2 == 0 ? "lines { item: 'lamp' count: 1 }" : "";
      send(stage, message<card::PlaceOrder>(order + "account: 'ada' lines { item: 'book' count: 2 } " + lamp +
                                            " cents: " + std::to_string(decision.number)));
    } else if (decision.what == cancels) {
      send(stage, message<card::CancelOrder>(order));
    } else if (const auto ledger = bank_->ledger(); decision.who < ledger.size()) {
      bank_->finish(ledger[decision.who].id, decision.what != fails);
      if (decision.what != pays_unnoticed) notify(stage, ledger[decision.who].id);
    }
  }

  /// An operator retries what is parked, and the bank sends each of its webhooks once more.
  void recover(Stage& stage) override {
    for (const auto& actor : stage.actors()) {
      const auto& name = actor->role.part.name();
      const auto stuck = actor->store.begin()->pending().look(name, {.stuck = true}, 100);
      for (const auto& parked : stuck)
        static_cast<void>(quadrille::runtime::Acts(actor->store, stage.clock(), {name, ""}, {"ada", "repaired"})
                              .retry(parked.message_id));
    }
    for (const auto& charge : bank_->ledger()) notify(stage, charge.id);
  }

  std::vector<std::string> audit(Stage& stage) override {
    const auto number = [&](const std::string& participant, const std::string& query) {
      return std::stoll(stage.actor(participant).store.begin()->sql(query, {}).at(0).at(0).value_or("0"));
    };
    std::vector<std::string> findings;
    const auto expect = [&](const std::string& what, std::int64_t found, std::int64_t wanted) {
      if (found != wanted) findings.push_back(what + ": " + std::to_string(found) + ", not " + std::to_string(wanted));
    };
    const auto earned = number("order", "SELECT sum(cents) FROM orders WHERE status = 'shipped'");
    const auto shipped = number("order", "SELECT count(*) FROM orders WHERE status = 'shipped'");
    expect("open orders", number("order", "SELECT count(*) FROM orders WHERE status = 'placed'"), 0);
    expect("cents at the bank", bank_->balance(), earned);
    expect("cents in payments", number("payment", "SELECT sum(cents) FROM payments WHERE NOT refunded"), earned);
    expect("books", number("shipping", "SELECT count FROM stock WHERE item = 'book'"), 1000 - 2 * shipped);
    refunds += number("payment", "SELECT count(*) FROM payments WHERE refunded");
    return findings;
  }

  std::int64_t refunds = 0;  ///< of all runs

 private:
  enum Deed : std::uint8_t { pays, fails, pays_unnoticed, cancels, deeds };

  static void send(Stage& stage, const google::protobuf::Message& command) {
    if (stage.reach("order") != nullptr) static_cast<void>(stage.try_command(command));
  }
  void notify(Stage& stage, const std::string& charge) {
    const auto status = bank_->status(charge);
    auto* instance = stage.reach("payment");
    if (status == FakeProvider::Status::pending || instance == nullptr) return;
    const std::string word = status == FakeProvider::Status::applied ? "succeeded" : "failed";
    const quadrille::runtime::Notice notice{
        &payment_role_.part.step("FinishCharge"),
        message<card::PaymentNotice>("charge_id: '" + charge + "' status: '" + word + "'").SerializeAsString(), charge,
        charge + " " + word, std::chrono::hours(24)};
    if (!instance->loops->notices().accept(std::span(&notice, 1))) stage.history().find("a webhook is refused");
  }

  const Roster roster_{.names = {"order", "payment", "shipping"},
                       .failing_steps = {{"payment", "Charge"},
                                         {"payment", "Refund"},
                                         {"shipping", "Ship"},
                                         {"order", "Cancel"},
                                         {"order", "Complete"}},
                       .least_orders = 2};
  Database orders_{quadrille::root() / "migrations/card/order"};
  Database payments_{quadrille::root() / "migrations/card/payment"};
  Database stock_{quadrille::root() / "migrations/card/shipping"};
  std::unique_ptr<FakeProvider> bank_;
  card::Order order_;
  card::Payment payment_;
  card::Shipping shipping_;
  Role order_role_{order_};
  Role payment_role_{payment_};
  Role shipping_role_{shipping_};
};

TEST(CardSimulation, KeepsMoneyAndStockExactUnderEverySchedule) {
  CardShop shop;
  const auto only = number_from("QUADRILLE_SEED");
  const auto first = only.value_or(number_from("QUADRILLE_FIRST").value_or(1));
  const auto count = only ? 1 : number_from("QUADRILLE_SQL_SCHEDULES").value_or(40);
  std::map<SagaState, std::size_t> sagas;
  for (auto seed = first; seed < first + count; ++seed) {
    const auto outcome = simulate(shop, seed, shop.schedule(seed));
    for (const auto& [state, number] : outcome.sagas) sagas[state] += number;
    if (outcome.findings.empty()) continue;
    const auto schedule = smallest(shop, seed, Flaw::none);
    FAIL() << told(seed, schedule, simulate(shop, seed, schedule), shop.roster());
  }
  if (only) return;
  EXPECT_GT(sagas[SagaState::completed], 0U);
  EXPECT_GT(sagas[SagaState::cancelled], 0U);
  EXPECT_GT(shop.refunds, 0);
}

}  // namespace
}  // namespace simulation
