// Pending steps that must run, although a message behind them looks like their cancellation.
#include "bakery.steps.hpp"
#include "contract/cancelling_events.hpp"
#include "courier.steps.hpp"
#include "diner.steps.hpp"
#include "ferry.steps.hpp"
#include "hotel.steps.hpp"
#include "taxi.steps.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

#include <list>

namespace needed_step {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::Role;
using quadrille::testing::World;
using ::testing::Contains;

/// A step that calls wait_out() cannot run until the saga's timer has fired.
class Outage {
 public:
  void wait_out() const {
    if (is_on_) throw quadrille::RetryAfter(30s, "closed");
  }
  /// Returns the types of the saga's events.
  template <class Order, class... Steps>
  std::vector<std::string> play(Steps&... steps) {
    std::list<Role> roles;
    World world;
    (world.add(roles.emplace_back(steps)), ...);
    Order order;
    order.set_id("1");
    const auto saga = world.command(order);
    world.advance(25s);
    is_on_ = false;
    world.advance(5min);
    std::vector<std::string> types;
    for (const auto& event : world.recorded(saga)) types.push_back(event.type);
    return types;
  }

 private:
  bool is_on_ = true;
};

TEST(NeededStep, RunsIfTheSagaCanCompleteAfterItsTimeout) {
  struct : courier::steps::Shop {
  } shop;
  struct : courier::steps::Cashier, Outage {
    courier::Charged charge(const courier::Ordered&, Step&) override {
      wait_out();
      return {};
    }
    courier::Refunded refund(const courier::Charged&, Step&) override { return {}; }
  } cashier;
  struct : courier::steps::Depot {
    SendResult send(const courier::Charged&, Step&) override { return courier::Sent{}; }
    MeasureResult measure(const courier::Refused&, Step&) override { return courier::Posted{}; }
  } depot;
  EXPECT_THAT(cashier.play<courier::OrderParcel>(shop, cashier, depot),
              ::testing::IsSupersetOf({"courier.Completed", "courier.Charged"}));
}

TEST(NeededStep, HasNoCancellationWhoseWayToTheCompensationCanBranchOrWait) {
  namespace contract = quadrille::contract;
  auto couriers = contract::read(std::vector{courier::Ordered::descriptor()->file()}).model;
  couriers.events.at("courier.Completed").roles.clear();  // as if another file had the completion
  EXPECT_THAT(contract::cancelling_events(couriers, *couriers.find_participant("cashier")->find_step("Charge")),
              ::testing::IsEmpty());

  auto ferries = contract::read(std::vector{ferry::Ordered::descriptor()->file()}).model;
  const auto& charge = *ferries.find_participant("office")->find_step("Charge");
  EXPECT_THAT(contract::cancelling_events(ferries, charge), Contains("ferry.Refused"));
  for (auto& participant : ferries.participants)
    for (auto& step : participant.steps) step.null_safe &= step.name != "Free";
  EXPECT_THAT(contract::cancelling_events(ferries, charge), ::testing::IsEmpty());
}

TEST(NeededStep, RunsIfTheTimeoutCanLoseToAnotherStepThanThePivot) {
  struct : bakery::steps::Shop {
  } shop;
  struct : bakery::steps::Cashier, Outage {
    bakery::Charged charge(const bakery::Accepted&, Step&) override {
      wait_out();
      return {};
    }
    bakery::Refunded refund(const bakery::Charged&, Step&) override { return {}; }
  } cashier;
  struct : bakery::steps::Kitchen {
    DeliverResult deliver(const bakery::Charged&, Step&) override { return bakery::Delivered{}; }
  } kitchen;
  EXPECT_THAT(cashier.play<bakery::OrderCake>(shop, cashier, kitchen), Contains("bakery.Completed"));
}

TEST(NeededStep, RunsIfTheTimeoutHasLostToAnEarlierRound) {
  struct : taxi::steps::Desk {
    RepeatResult repeat(const taxi::Refused&, Step&) override { return taxi::Repeated{}; }
  } desk;
  struct : taxi::steps::Fleet, Outage {
    AssignResult assign(const taxi::Request& request, Step&) override {
      if (request.has_ordered()) return taxi::Refused{};
      wait_out();
      return taxi::Assigned{};
    }
  } fleet;
  EXPECT_THAT(fleet.play<taxi::OrderRide>(desk, fleet), Contains("taxi.Completed"));
}

TEST(NeededStep, RunsIfItsCompensationUndoesAnotherStepToo) {
  struct : diner::steps::Counter {
    ServeResult serve(const diner::Tipped&, Step&) override { return diner::Served{}; }
  } counter;
  struct : diner::steps::Cashier, Outage {
    diner::Charged charge(const diner::Ordered&, Step&) override { return {}; }
    diner::Tipped tip(const diner::Rounded&, Step&) override {
      wait_out();
      return {};
    }
    diner::Refunded refund(const diner::Refused&, Step&) override { return {}; }
  } cashier;
  EXPECT_THAT(cashier.play<diner::OrderMeal>(counter, cashier), Contains("diner.Cancelled"));
}

TEST(NeededStep, RunsIfTheCompensationIsOfAnotherAggregate) {
  struct : hotel::steps::Desk {
  } desk;
  struct : hotel::steps::Rooms {
    hotel::Blocked block(const hotel::Added& added, Step&) override {
      blocked.push_back(added.room());
      return {};
    }
    std::vector<std::string> blocked;
  } rooms;
  Role desk_role{desk};
  Role rooms_role{rooms};
  rooms_role.step_limits["Block"].rate = 0.2;
  World world({.catches_up = true});
  world.add(desk_role);
  world.add(rooms_role);
  const auto send = [&](auto command, const std::string& room) {
    command.set_id("1");
    if constexpr (requires { command.room(); }) command.set_room(room);
    world.command(command);
  };
  send(hotel::OpenBooking(), "");
  for (const auto* room : {"first", "kept", "dropped"}) send(hotel::AddRoom(), room);
  send(hotel::DropRoom(), "dropped");
  for (auto time = 0ms; time < 20s; time += 250ms) {
    for (const auto& instance : world.instances())
      for (const auto loop : World::all_loops) world.step(*instance, loop);
    world.settle();
    world.clock().set(world.clock().now() + 250ms);
  }
  EXPECT_THAT(rooms.blocked, ::testing::ElementsAre("first", "kept"));
}

}  // namespace
}  // namespace needed_step
