// The engine interrupts a step, or another instance acts, between a decision and its commit.
#include "core/busy.hpp"
#include "core/envelope.hpp"
#include "patterns/outside_calls.hpp"

namespace patterns {
namespace {

using namespace std::chrono_literals;

class InterruptedCalls : public OutsideCalls {
 protected:
  /// What an instance commits when it moves its copy of the saga's first event to the pending messages.
  void defer_a_copy() {
    const auto event = world_.recorded().at(0);
    const auto transaction = store().begin();
    const Inbox::Key key{event.id, event.recorded_at};
    ASSERT_TRUE(transaction->inbox().claim("fair", std::span(&key, 1)).front());
    const WaitingMessage copy{.message_id = event.id,
                              .stream = event.stream,
                              .version = event.version,
                              .state = Waiting::behind,
                              .due_at = world_.clock().now(),
                              .first_failed_at = world_.clock().now(),
                              .message = to_message(event)};
    transaction->inbox().put_waiting("fair", std::span(&copy, 1));
    transaction->commit();
  }
  void expect_one_charge() {
    world_.advance(5min);
    EXPECT_EQ(count("Paid"), 1U);
    EXPECT_EQ(keys_["ticket of a"].size(), 1U);
    EXPECT_TRUE(store().begin()->inbox().look("fair", {}, 1).empty());
  }

  int runs_ = 0;
  bool is_busy_ = false;
};

TEST_F(InterruptedCalls, ADeferredCopyLeavesTheRunningStepItsResult) {
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    if (++runs_ == 1) defer_a_copy();
  };
  order();
  expect_one_charge();
}

TEST_F(InterruptedCalls, ADeferredCopyLeavesTheRunningStepItsFailure) {
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    if (++runs_ > 1) return;
    defer_a_copy();
    throw Error(Disposition::retry, "the cache is down");
  };
  order();
  expect_one_charge();
}

TEST_F(InterruptedCalls, AnAnswerSurvivesACrashBetweenTwoRunsForALock) {
  world_.actor("fair").store.on_moment([&](memory::MemoryStore::Moment) {
    if (std::exchange(is_busy_, false)) throw Busy("locked");
  });
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    is_busy_ = ++runs_ == 1;
    static_cast<void>(step.add("tickets", 1));
  };
  order();
  ASSERT_EQ(runs_, 1);
  world_.stop(*world_.instances()[0], false);
  world_.start(*world_.instances()[0]);
  expect_one_charge();
}

TEST(RolledBackBatch, ItsTimerDoesNotOvertakeAPivotThatHasCalledMeanwhile) {
  using quadrille::testing::World;
  struct Service : fair::Fair {
    int expiries = 0;
    fair::Expired expire(const v1::Timer&, const fair::Visit&, Step&) override {
      ++expiries;
      return {};
    }
  } service;
  FakeProvider provider;
  service.provider = fair::provider_of(provider);
  quadrille::testing::Role role(service);
  World world(World::Settings{.trial_runs = 0});
  world.add(role, 2);
  world.command(make<fair::OrderTickets>("id: 'a'"));
  world.advance(899s);
  world.instances()[1]->frozen = true;  // it serves the command, but does not poll the timer in time

  bool fails = true;
  world.actor("fair").store.on_moment([&](memory::MemoryStore::Moment moment) {
    if (moment == memory::MemoryStore::Moment::before_commit && service.expiries == 1 && std::exchange(fails, false))
      throw Error(Disposition::retry, "the connection was lost");
  });
  world.clock().set(world.clock().now() + 2s);
  world.step(*world.instances()[0], World::Loop::sweeper);
  ASSERT_FALSE(fails);
  provider.inject([](const std::string&, const std::string&) { return FakeProvider::Fault::lose_answer; });
  const auto confirm = make<fair::ConfirmVisit>("id: 'a' comes: true");
  auto& commands = world.instances()[1]->loops->commands();
  ASSERT_EQ(commands.run(role.part.step("Confirm"), confirm, runtime::library_request(confirm, "yes")).status, 503);
  provider.inject({});
  world.advance(1h);
  const auto events = world.recorded();
  EXPECT_EQ(std::ranges::count(events, "fair.Confirmed", &Event::type), 1);
  EXPECT_EQ(std::ranges::count(events, "fair.Expired", &Event::type), 0);
  EXPECT_EQ(provider.balance(), fair::ticket_cents + fair::deposit_cents);
}

}  // namespace
}  // namespace patterns
