// Programs that take no precautions. Each of their sagas ends with the right books, or stops with its cause.
#include "careless.steps.hpp"
#include "runtime/commands/command_request.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

#include <random>

namespace careless {
namespace {

using namespace std::chrono_literals;
using quadrille::Step;
using quadrille::testing::Role;
using quadrille::testing::World;

/// The choices of an author who has not read the warnings.
struct Habits {
  explicit Habits(std::mt19937& random)
      : uses_add(random() % 2 == 0), rewards_first(random() % 3 == 0), reads_absent_event(random() % 3 == 0) {}
  bool uses_add;            ///< with a negative amount, instead of take()
  bool rewards_first;       ///< gives points before it knows whether the customer can pay
  bool reads_absent_event;  ///< takes the amount of a refund from an event that the saga does not have
};

bool remove(const Habits& habits, Step& step, const std::string& resource, std::int64_t amount) {
  return habits.uses_add ? step.add(resource, -amount) : step.take(resource, amount);
}

struct Desk : steps::Desk {
  Confirmed confirm(const Deposit&, Step&, const State& state) override {
    return quadrille::from<Confirmed>(state.last<Placed>());
  }
};

struct Till : steps::Till {
  explicit Till(const Habits& its_habits) : habits(its_habits) {}
  ChargeResult charge(const Confirmed& order, Step& step) override {
    if (habits.rewards_first) step.give("points", 1);
    if (!remove(habits, step, "balance", order.cents())) return Declined{};
    if (!habits.rewards_first) step.give("points", 1);
    return quadrille::from<Charged>(order);
  }
  Refunded refund(const Refused&, Step& step, const State& state) override {
    step.give("balance", habits.reads_absent_event ? state.last<Declined>().cents() : state.last<Charged>().cents());
    static_cast<void>(step.add("points", -1));
    return {};
  }
  void credit(const TopUp& paid, Step& step) override { step.give("balance", paid.cents()); }
  const Habits& habits;
};

struct Store : steps::Store {
  explicit Store(const Habits& its_habits) : habits(its_habits) {}
  ShipResult ship(const Charged&, Step& step) override {
    if (!remove(habits, step, "pens", 1) || !remove(habits, step, "ink", 1)) return Refused{};
    return Shipped{};
  }
  const Habits& habits;
};

class Shop {
 public:
  explicit Shop(const Habits& habits) : till_(habits), store_(habits) {
    desk_role_.notice_steps = {"Confirm"};
    till_role_.notice_steps = {"Credit"};
    for (auto* role : {&desk_role_, &till_role_, &store_role_}) world_.add(*role);
    const auto transaction = world_.actor("store").store.begin();
    EXPECT_TRUE(transaction->quantities().add("pens", pens) && transaction->quantities().add("ink", 2));
    transaction->commit();
  }

  /// The deposit may come days before its order.
  void order(const std::string& id, std::uint32_t cents, std::chrono::hours deposit_is_early_by) {
    Deposit deposit;
    deposit.set_id(id);
    notify(0, "Confirm", deposit);
    world_.advance(deposit_is_early_by);
    PlaceOrder order;
    order.set_id(id);
    order.set_cents(cents);
    prices_[id] = cents;
    world_.command(order);
    world_.advance(1s);
  }

  /// The provider may send it again days later.
  void top_up(const std::string& id, std::uint32_t cents, std::chrono::hours resent_after) {
    TopUp paid;
    paid.set_id(id);
    paid.set_cents(cents);
    paid_in_ += cents;
    notify(1, "Credit", paid);
    world_.advance(resent_after);
    notify(1, "Credit", paid);
  }

  void expect_right_books() {
    std::map<std::string, std::string> last_events;
    std::map<std::string, std::int64_t> counts;
    std::int64_t kept = 0;
    for (const auto& event : world_.recorded()) {
      if (!event.type.starts_with("careless.")) continue;
      const auto name = last_events[event.stream.key] = event.type.substr(event.type.find('.') + 1);
      ++counts[name];
      kept += name == "Charged" ? prices_.at(event.stream.key) : name == "Refunded" ? -prices_.at(event.stream.key) : 0;
    }
    EXPECT_EQ(free("till", "balance"), paid_in_ - kept) << "money";
    EXPECT_EQ(free("till", "points"), counts["Charged"] - counts["Refunded"]) << "points";
    EXPECT_EQ(free("store", "pens"), pens - counts["Shipped"]) << "stock";
    EXPECT_EQ(counts["Confirmed"], counts["Placed"]) << "deposits";
    const auto causes = parked_reasons();
    EXPECT_EQ(counts["Placed"], counts["Shipped"] + counts["Declined"] + counts["Refunded"] + std::ssize(causes));
    EXPECT_THAT(causes, ::testing::Each(::testing::ContainsRegex("undo_changes|state\\.has")));
  }

 private:
  static constexpr std::int64_t pens = 10;

  template <class Command>
  void notify(std::size_t instance, const std::string& step, const Command& command) {
    const auto& part = (instance == 0 ? desk_role_ : till_role_).part;
    const quadrille::runtime::Notice notice{&part.step(step), command.SerializeAsString(), command.id(),
                                            quadrille::runtime::webhook_key("/" + step, command.id()), 24h};
    EXPECT_TRUE(world_.instances().at(instance)->loops->notices().accept(std::span(&notice, 1)));
    world_.advance(1s);
  }

  std::int64_t free(const std::string& participant, const std::string& resource) {
    const auto transaction = world_.actor(participant).store.begin();
    return transaction->quantities().read(std::span(&resource, 1), {}, false).free.at(resource);
  }

  std::vector<std::string> parked_reasons() {
    std::vector<std::string> reasons;
    for (const auto* name : {"till", "store"})
      for (const auto& message : world_.actor(name).store.begin()->pending().list(name, {}, 100))
        reasons.push_back(message.reason);
    return reasons;
  }

  Desk desk_;
  Till till_;
  Store store_;
  Role desk_role_{desk_};
  Role till_role_{till_};
  Role store_role_{store_};
  World world_;
  std::map<std::string, std::int64_t> prices_;
  std::int64_t paid_in_ = 0;
};

TEST(CarelessPrograms, KeepTheirBooksOrStopWithTheCause) {
  for (std::uint32_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random(seed);
    const Habits habits(random);
    Shop shop(habits);
    const auto delay = [&] { return random() % 6 == 0 ? 26h : 0h; };
    for (int number = 0; number < 6; ++number) {
      const auto id = std::to_string(number);
      if (const auto cents = 100 + random() % 100; random() % 4 != 0) shop.top_up("top-up-" + id, cents, delay());
      const auto price = 50 + random() % 150;
      shop.order(id, price, delay());
    }
    shop.expect_right_books();
  }
}

}  // namespace
}  // namespace careless
