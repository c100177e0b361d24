// The engine interrupts a step, or another instance acts, between a decision and its commit.
#include "core/busy.hpp"
#include "core/envelope.hpp"
#include "core/needs_other_version.hpp"
#include "gala/gala.steps.hpp"
#include "runtime/commands/command_job.hpp"
#include "runtime/inbox/delivery_job.hpp"
#include "support/patterns/outside_calls.hpp"

#include <atomic>

namespace patterns {
namespace {

using namespace std::chrono_literals;

class InterruptedCalls : public OutsideCalls {
 protected:
  /// What an instance commits when it moves its copy of the saga's first event to the pending messages.
  void defer_a_copy(bool is_parked = false) {
    const auto event = world_.recorded().at(0);
    const auto transaction = store().begin();
    const Inbox::Key key{event.id, event.recorded_at};
    ASSERT_TRUE(transaction->inbox().claim("fair", std::span(&key, 1)).front());
    WaitingMessage copy{.message_id = event.id,
                        .stream = event.stream,
                        .version = event.version,
                        .state = is_parked ? Waiting::parked : Waiting::behind,
                        .due_at = world_.clock().now(),
                        .first_failed_at = world_.clock().now(),
                        .message = to_message(event)};
    copy.stuck = is_parked;
    transaction->pending().put_waiting("fair", std::span(&copy, 1));
    transaction->commit();
  }
  void expect_one_charge() {
    world_.advance(5min);
    EXPECT_EQ(count("Paid"), 1U);
    EXPECT_EQ(keys_["ticket of a"].size(), 1U);
    EXPECT_TRUE(store().begin()->pending().look("fair", {}, 1).empty());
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

TEST_F(InterruptedCalls, AParkedCopyIsNoLongerStuckOnceItsDuplicateIsHandled) {
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    if (++runs_ == 1) defer_a_copy(true);
  };
  order();
  expect_one_charge();
  EXPECT_EQ(std::ranges::count(world_.recorded(), "quadrille.v1.StepResumed", &Event::type), 1);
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
    static_cast<void>(step.add("tickets", std::int64_t{1} << 50));  // too much to be predicted, so it locks at once
  };
  order();
  ASSERT_EQ(runs_, 1);
  world_.stop(*world_.instances()[0], false);
  world_.start(*world_.instances()[0]);
  expect_one_charge();
}

TEST_F(InterruptedCalls, ADeclineThatDoesNotCommitInTimeIsNotFinal) {
  struct SlowClock final : Clock {
    explicit SlowClock(TimePoint its_time) : time(its_time) {}
    [[nodiscard]] TimePoint now() const override { return time; }
    [[nodiscard]] runtime::Instant steady() const override { return has_called ? Clock::steady() + 11s : began; }
    const TimePoint time;
    const runtime::Instant began = std::chrono::steady_clock::now();
    std::atomic<bool> has_called = false;
  } clock(world_.clock().now());
  order();
  service_.after_confirm = [&](Step&) {
    if (!clock.has_called.exchange(true)) throw Error(Disposition::park, "the hall is full");
  };
  world_.actor("fair").store.on_moment([&](memory::MemoryStore::Moment moment) {
    if (moment == memory::MemoryStore::Moment::before_commit && clock.has_called) throw Contention("a deadlock");
  });
  // Only an engine with threads enforces the time limit of a command.
  const auto& ports = world_.instances()[0]->loops->engine().context();
  runtime::Engine engine(
      {ports.part, ports.store, ports.leases, clock, ports.log, ports.instruments, ports.stopper, ports.publish}, {});
  const runtime::RetryPolicy retry;
  runtime::CommandRunner commands(engine, retry);
  const auto confirm = make<fair::ConfirmVisit>("id: 'a' comes: true");
  const auto response = commands.run(role_.part.step("Confirm"), confirm, runtime::library_request(confirm, "yes"));
  engine.stop(0ms);
  world_.actor("fair").store.on_moment({});
  world_.advance(1min);
  EXPECT_EQ(count("Confirmed"), 1U) << "its timer runs the command again";
  EXPECT_EQ(response.status, 503);
}

TEST_F(InterruptedCalls, AMailDoesNotHoldUpWhatTheNextStepOfItsMessageWaitsFor) {
  bool has_given = false;
  service_.on_give = [&](Step&, std::int64_t) { has_given = true; };
  service_.instead_of_pay = [&](Step& step) {
    if (!has_given) throw NotYet("no donation has come");
    service_.ask(step, "charge", "ticket", 1900);
  };
  order();
  int refusals = 0;
  for (; refusals < 40 && send("Give", make<fair::Donate>("id: 'a' cents: 1"), "gift").status == 503; ++refusals)
    world_.advance(10s);
  EXPECT_EQ(refusals, 0);
  expect_one_charge();
  EXPECT_EQ(keys_["welcome mail of a"].size(), 1U);
}

TEST_F(InterruptedCalls, AnOutageUsesUpNoAttemptsOfALaterFailure) {
  int refusals = 2;
  service_.instead_of_pay = [&](Step& step) {
    service_.ask(step, "charge", "ticket", 1900);
    static_cast<void>(step.call(
        "receipt", [&](const std::string&) { return refusals-- > 0 ? throw Error(Disposition::retry, "429") : true; },
        {.keeps_keys = std::chrono::hours(6)}));
  };
  unanswered_ = "ticket";
  order();
  world_.advance(10min);
  unanswered_.clear();
  world_.advance(1h);
  EXPECT_EQ(count("Paid"), 1U);
  EXPECT_TRUE(store().begin()->pending().look("fair", {}, 1).empty());
}

TEST(RolledBackBatch, ItsTimerDoesNotOvertakeAPivotThatHasCalledMeanwhile) {
  using quadrille::testing::World;
  struct Service : fair::Fair {
    int expiries = 0;
    fair::Expired expire(const v1::Timer&, Step&) override {
      ++expiries;
      return {};
    }
  } service;
  FakeProvider provider;
  service.provider = fair::provider_of(provider);
  quadrille::testing::Role role(service);
  World world(World::Settings{.tuning = {.trial_runs = 0}});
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
  const auto expiry = world.actor("fair").store.begin();  // the timer loses its attempt, as after a freeze
  expiry->key_locks().end(std::vector{expiry->key_locks().lock(std::vector<std::string>{"a"}).attempts.at("a")});
  expiry->commit();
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

TEST(AnsweredPivot, HoldsUpItsRivalButNotWhatTheNextStepOfItsMessageWaitsFor) {
  struct Tables : gala::steps::Tables {
    int charges = 0;
    gala::Asked ask(const gala::AskForTable&, Step&) override { return {}; }
    gala::Paid pay(const gala::Asked&, Step& step) override {
      static_cast<void>(
          step.call("table", [&](const std::string&) { return ++charges; }, {.keeps_keys = std::chrono::hours(6)}));
      return {};
    }
    gala::Printed print(const gala::Asked&, Step&, const State& state) override {
      if (!state.has<gala::Named>()) throw NotYet("the guest has no name");
      return {};
    }
    gala::Named name(const gala::NameGuest&, Step&) override { return {}; }
  } service;
  quadrille::testing::Role role(service);
  quadrille::testing::World world;
  world.add(role);
  world.command(make<gala::AskForTable>("id: 'a'"));
  world.advance(30s);
  const auto name = make<gala::NameGuest>("id: 'a'");
  auto& commands = world.instances()[0]->loops->commands();
  EXPECT_EQ(commands.run(role.part.step("Name"), name, runtime::library_request(name, "ada")).status, 201);
  world.advance(1h);
  const auto events = world.recorded();
  EXPECT_EQ(std::ranges::count(events, "gala.Paid", &Event::type), 1);
  EXPECT_EQ(std::ranges::count(events, "gala.Lapsed", &Event::type), 0);
  EXPECT_EQ(service.charges, 1);
}

TEST(ClaimInABatch, DoesNotEndTheCallOfItsMessage) {
  using quadrille::testing::World;
  struct Source : runtime::JobSource {
    Source() : JobSource({"test", runtime::FaultPoint::waiting_recorded, runtime::FaultPoint::waiting_over}) {}
    void finished(std::span<const runtime::JobPtr>) override {}
  } source;
  const runtime::RetryPolicy retry;
  fair::Fair service;
  FakeProvider provider;
  service.provider = fair::provider_of(provider);
  quadrille::testing::Role role(service);
  World world(World::Settings{.tuning = {.trial_runs = 0}, .relays = false});
  world.add(role);
  world.command(make<fair::OrderTickets>("id: 'a'"));
  world.settle();
  const auto event = world.recorded().at(0);
  auto& store = world.actor("fair").store;
  // Its step has ended the process again and again, so the next delivery is parked without a run.
  static_cast<void>(store.start_call({.record = {.saga_id = event.saga_id,
                                                 .name = "Pay:do",
                                                 .step = "Pay",
                                                 .aggregate = "a",
                                                 .job = event.id,
                                                 .started_at = world.clock().now() - 10min}}));
  const runtime::MessageJob::Content content{event, "", runtime::Failure{runtime::Failure::Kind::crashed, "crashed"}};
  const auto gift = make<fair::Donate>("id: 'a' cents: 1");
  auto& engine = world.instances()[0]->loops->engine();
  engine.submit({std::make_shared<runtime::CommandJob>(source, engine.context(), retry, role.part.step("Give"), "a",
                                                       std::make_unique<fair::Donate>(gift),
                                                       runtime::library_request(gift, "gift")),
                 std::make_shared<runtime::DeliveryJob>(source, engine, retry, Delivery{.message = to_message(event)},
                                                        content, "")});
  engine.drain();
  ASSERT_TRUE(store.begin()->pending().find_waiting("fair", event.id));
  EXPECT_TRUE(store.begin()->calls().of_saga(event.saga_id, "Pay", "").at(0).is_pending());
}

TEST(MessageForAnotherVersion, BecomesStuckAlsoAtItsLimitOfAttempts) {
  using quadrille::testing::World;
  struct Service : fair::Fair {
    fair::PayOutcome pay(const fair::PayCause&, Step&) override { throw NeedsOtherVersion("an unknown event"); }
  } service;
  FakeProvider provider;
  service.provider = fair::provider_of(provider);
  quadrille::testing::Role role(service);
  World world(World::Settings{.retry = {.max_attempts = 1}});
  world.add(role);
  world.command(make<fair::OrderTickets>("id: 'a'"));
  world.advance(10min);
  EXPECT_EQ(world.actor("fair").store.begin()->pending().look("fair", {.stuck = true}, 1).size(), 1U);
}

}  // namespace
}  // namespace patterns
