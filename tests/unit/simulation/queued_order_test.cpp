// Orders that time out behind a step limit, in contracts whose limited step shares a participant with the timeout.
#include "ferry.steps.hpp"
#include "laundry.steps.hpp"
#include "testing/world.hpp"

#include <gtest/gtest.h>

namespace queued_order {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::Role;
using quadrille::testing::World;

constexpr double step_rate = 0.45;
constexpr int later_orders = 10;

/// Places 25 orders at once, and later ones below the rate. Returns the keys of the events of each type.
template <class Order>
std::map<std::string, std::set<std::string>> play_burst(std::initializer_list<Role*> roles) {
  World world({.catches_up = true});
  for (auto* role : roles) world.add(*role, 1);
  const auto place = [&](const std::string& id) {
    Order order;
    order.set_id(id);
    world.command(order);
  };
  for (int i = 0; i < 25; ++i) place("burst-" + std::to_string(i));
  for (auto time = 250ms; time < 85s; time += 250ms) {
    if (time % 3s == 0s && time <= later_orders * 3s) place("later-" + std::to_string(time / 3s));
    for (const auto& instance : world.instances())
      for (const auto loop : World::all_loops) world.step(*instance, loop);
    world.settle();
    world.clock().set(world.clock().now() + 250ms);
  }
  std::map<std::string, std::set<std::string>> keys;
  for (const auto& event : world.recorded()) keys[event.type].insert(event.stream.key);
  return keys;
}

bool is_later(const std::string& key) { return key.starts_with("later"); }

TEST(QueuedOrder, IsSkippedIfTheLimitedParticipantHasThePivot) {
  struct : laundry::steps::Desk {
  } desk;
  struct : laundry::steps::Cards {
    laundry::Authorized authorize(const laundry::Ordered&, Step& step) override {
      step.call("authorize", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      return {};
    }
    CaptureResult capture(const laundry::Authorized&, Step&) override { return laundry::Captured{}; }
    laundry::Voided release(const laundry::Authorized&, Step&) override { return {}; }
  } cards;
  Role desk_role{desk};
  Role cards_role{cards};
  cards_role.step_limits["Authorize"].rate = step_rate;
  auto keys = play_burst<laundry::OrderWash>({&desk_role, &cards_role});
  EXPECT_EQ(keys["laundry.Authorized"].size(), keys["laundry.Completed"].size());
  EXPECT_EQ(std::ranges::count_if(keys["laundry.Completed"], is_later), later_orders);
}

TEST(QueuedOrder, IsSkippedIfTheLimitedParticipantHasTheTimer) {
  struct : ferry::steps::Office {
    ferry::Charged charge(const ferry::Ordered&, Step& step) override {
      step.call("charge", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      return {};
    }
    ferry::Refunded refund(const ferry::Charged&, Step&) override { return {}; }
  } office;
  struct : ferry::steps::Deck {
    BoardResult board(const ferry::Reserved&, Step&) override { return ferry::Boarded{}; }
  } deck;
  Role office_role{office};
  Role deck_role{deck};
  office_role.step_limits["Charge"].rate = step_rate;
  auto keys = play_burst<ferry::OrderCrossing>({&office_role, &deck_role});
  EXPECT_EQ(keys["ferry.Charged"].size(), keys["ferry.Completed"].size());
  EXPECT_EQ(std::ranges::count_if(keys["ferry.Completed"], is_later), later_orders);
}

}  // namespace
}  // namespace queued_order
