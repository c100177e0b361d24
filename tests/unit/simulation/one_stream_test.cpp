// A step limit where a compensation cannot overtake its step.
#include "cloakroom.steps.hpp"
#include "testing/world.hpp"

#include <gtest/gtest.h>

namespace cloakroom {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::Role;
using quadrille::testing::World;

struct Counter : steps::Counter {
  StoreResult store(const Charged&, Step&) override { return Stored{}; }
};

struct Cashier : steps::Cashier {
  Charged charge(const Requested&, Step& step) override {
    step.call("charge", [&](const std::string&) { ++charges; }, {.keeps_keys = std::chrono::hours(6)});
    return {};
  }
  Refunded refund(const Charged&, Step&) override { return {}; }
  int charges = 0;
};

TEST(PendingWork, AStepIsSkippedIfItsCompensationIsBehindItInOneStream) {
  Counter counter;
  Cashier cashier;
  Role counter_role{counter};
  Role cashier_role{cashier};
  cashier_role.step_limits["Charge"].rate = 0.33;  // no turn falls on the moment of the timeout
  World world({.catches_up = true});
  world.add(counter_role, 1);
  world.add(cashier_role, 1);
  for (int i = 0; i < 20; ++i) {
    RequestHook request;
    request.set_id(std::to_string(i));
    world.command(request);
  }
  for (auto time = 0ms; time < 50s; time += 250ms) {
    for (const auto& instance : world.instances())
      for (const auto loop : World::all_loops) world.step(*instance, loop);
    world.settle();
    world.clock().set(world.clock().now() + 250ms);
  }
  std::map<std::string, int> events;
  for (const auto& [position, event] : world.actor("counter").store.begin()->events().read_all({}, 1000))
    ++events[event.type];
  EXPECT_GT(events["cloakroom.Cancelled"], 5);
  EXPECT_EQ(events["cloakroom.Stored"] + events["cloakroom.Cancelled"], 20);
  EXPECT_EQ(cashier.charges, events["cloakroom.Stored"]);
}

TEST(PendingWork, AnOrderThatTimedOutDuringAnOutageIsNotChargedInOneStream) {
  for (const std::string limited : {"Charge", "*", ""}) {
    Counter counter;
    Cashier cashier;
    Role counter_role{counter};
    Role cashier_role{cashier};
    if (!limited.empty()) cashier_role.step_limits[limited].concurrency = 1;
    World world({.catches_up = true});
    world.add(counter_role, 1);
    world.add(cashier_role, 1);
    world.stop(*world.instances().back(), true);
    RequestHook request;
    request.set_id("1");
    const auto saga = world.command(request);
    world.advance(30s);
    world.start(*world.instances().back());
    world.advance(30s);
    EXPECT_EQ(world.recorded(saga).back().type, "cloakroom.Cancelled");
    EXPECT_EQ(cashier.charges, 0) << "with a limit on '" << limited << "'";
  }
}

}  // namespace
}  // namespace cloakroom
