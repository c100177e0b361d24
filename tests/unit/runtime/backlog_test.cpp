// Work that waits for limits, keys and other work: which of it starts next, and which is handed back.
#include "core/key.hpp"
#include "memory/memory_broker.hpp"
#include "runtime/calls/call_conflicts.hpp"
#include "runtime/pending/superseded.hpp"
#include "runtime/timers/due_timers.hpp"
#include "runtime/timers/sweeper.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

using runtime::JobPtr;

class Backlog : public EngineBench {
 protected:
  static JobPtr described(runtime::Job::Description about, runtime::JobSource& source = test_source()) {
    if (about.key.empty()) about.key = about.id;
    if (about.steps.empty()) about.steps = {"Charge"};
    return std::make_shared<ScriptedJob>(std::move(about), source);
  }
  static std::string ids(const std::vector<JobPtr>& jobs) {
    std::multiset<std::string> sorted;
    for (const auto& one : jobs) sorted.insert(one->about.id);
    std::string all;
    for (const auto& id : sorted) all += id;
    return all;
  }
};

TEST_F(Backlog, IsHandedBackOnlyIfItsQueueDoesNotMoveByItself) {
  runtime::StepProfiles profiles({}, {.trial_runs = 0});
  runtime::Scheduler scheduler(profiles);
  const runtime::Instant start(1h);
  scheduler.add(described({.id = "slow"}), start);
  ASSERT_EQ(scheduler.take({.max_jobs = 9}, start).size(), 1U);
  scheduler.add(described({.id = "quick"}), start);
  scheduler.add(described({.id = "alone", .isolate = true}), start);
  ASSERT_EQ(scheduler.take({.max_jobs = 9}, start + 1ms).size(), 2U);
  const auto blocked = described({.id = "f"});
  blocked->attempt.block("");
  for (const auto& one : {described({.id = "a", .key = "slow"}), described({.id = "b", .key = "quick"}),
                          described({.id = "c", .key = "alone"}), described({.id = "d", .aggregates = {"quick"}}),
                          described({.id = "e"}), blocked, described({.id = "g", .isolate = true})})
    scheduler.add(one, start);
  scheduler.add(described({.id = "h", .isolate = true}), start + 1ms);
  EXPECT_EQ(ids(scheduler.remove_held_up(start, [](const auto&) { return true; })), "acdfg");
}

TEST_F(Backlog, ACancellationPassesOnlyAnEventThatStillWaitsForItsLimit) {
  const auto first_taken = [](bool has_failed) {
    runtime::StepProfiles profiles({{"Charge", {}}}, {});
    runtime::Scheduler scheduler(profiles);
    const auto charge = described({.id = "charge", .key = "a", .stream = {"sale", "a"}});
    if (has_failed) charge->result.set_failure({});
    scheduler.add(charge);
    scheduler.add(described({.id = "cancel", .key = "a", .steps = {"Refund"}, .cancels = true}));
    return ids(scheduler.take({}, {}));
  };
  EXPECT_EQ(first_taken(false), "cancel");
  EXPECT_EQ(first_taken(true), "charge");
}

TEST_F(Backlog, LimitsHoldForAllStepsTogetherAndForJobsThatWaitForLocks) {
  runtime::StepProfiles profiles({{runtime::all_steps, {.concurrency = 2}}}, {}, 1);
  const std::vector jobs{described({.id = "a"}), described({.id = "b"}), described({.id = "c", .steps = {"Ship"}}),
                         described({.id = "d", .steps = {"Mail"}})};
  for (const auto& one : {jobs[0], jobs[1]}) one->retries.note_busy({}, {});
  std::string started;
  for (const auto& one : jobs) started += profiles.reserve(*one, {}) ? one->about.id : "-";
  EXPECT_EQ(started, "a-c-");
  profiles.release(*jobs[0]);
  EXPECT_TRUE(profiles.reserve(*jobs[1], {}));
}

TEST_F(Backlog, ATotalRateIsSharedByPartitionsForMessagesAndEvenlyOtherwise) {
  commit([](Transaction& other) { static_cast<void>(other.leases().acquire(Texts{"instance/other"}, "other", 1h)); });
  leases_.step();
  for (const auto* step : {"Open", "Lapse", "Charge"}) settings_.step_limits[step].total_rate = 40;
  settings_.step_limits["Ship"].rate = 7;
  engine().share_rates(0.25);
  EXPECT_EQ(engine().room_for_backlog(),
            (std::map<std::string, std::size_t>{{"Charge", 11}, {"Lapse", 21}, {"Open", 21}, {"Ship", 8}}));
}

TEST_F(Backlog, ALimitHasToNameAStep) {
  settings_.step_limits["Chrage"] = {};
  EXPECT_THAT([this] { engine(); }, ::testing::ThrowsMessage<Error>(
                                        ::testing::StrEq("setting step-limit: kiosk has no step 'Chrage'; its steps "
                                                         "are Open, Charge, Ship, Lapse, Refund, Mail, TakeBack")));
}

TEST_F(Backlog, AfterFiveMinutesAnOpenCallHoldsUpOnlyTheStepsThatCouldContradictIt) {
  using enum CallStatus::State;
  const auto waiting_for = [this](const std::string& caller, CallStatus::State state, std::chrono::seconds age = 5min) {
    const std::vector calls{open_call(caller, "a", state)};
    std::string steps;
    for (const std::string step : {"Charge", "Ship", "Lapse", "Refund", "Mail", "Newer"})
      if (runtime::call_in_the_way(*part_, calls, "job", "saga-a", {"a"}, {step}, clock_.now() + age) != nullptr)
        steps += " " + step;
    return steps;
  };
  const std::string all = " Charge Ship Lapse Refund Mail Newer";
  EXPECT_EQ(waiting_for("Mail", unknown, 299s), all);
  EXPECT_EQ(waiting_for("Mail", unknown), "");
  for (const auto* caller : {"Charge", "Ship", "Newer"}) EXPECT_EQ(waiting_for(caller, unknown), all) << caller;
  EXPECT_EQ(waiting_for("Ship", answered), " Charge Ship Lapse Refund Newer");
  EXPECT_EQ(waiting_for("Charge", answered), " Charge Ship Refund");
  EXPECT_EQ(waiting_for("Refund", answered), " Charge Ship Refund");
  EXPECT_EQ(waiting_for("Newer", answered), "");
}

TEST_F(Backlog, AParkedStepIsDueOnceMoreIfItsSagaHasTimedOutAndItHasNoCall) {
  const auto park = [this](const std::string& sale, const Texts& history, WaitsFor cause = WaitsFor::retry) {
    std::vector<Event> events;
    for (const auto& type : history) events.emplace_back(opened(sale, events.size() + 1)).type = "kiosk." + type;
    commit([&](Transaction& other) { other.events().append(events); });
    store(WaitingMessage{.message_id = sale,
                         .stream = events[1].stream,
                         .version = 2,
                         .state = Waiting::parked,
                         .attempts = 12,
                         .step = "Ship",
                         .stuck = true,
                         .message = to_message(events[1]),
                         .waits_for = cause});
  };
  const Texts lapsed{"Opened", "Charged", "SoldOut"};
  park("lapsed", lapsed);
  park("running", {"Opened", "Charged"});
  park("crashing", lapsed, WaitsFor::crash_fix);
  park("calling", lapsed);
  auto call = open_call("Ship", "calling");
  call.job = "calling";
  store(call);
  runtime::SupersededMessages superseded(engine());
  const auto released = [&](bool some_are_stuck) {
    superseded.release(some_are_stuck, true);
    std::string sales;
    for (const auto& row : memory_.begin()->pending().list("kiosk", {}, 9))
      if (row.state == Waiting::retry) sales += row.message_id;
    return sales;
  };
  EXPECT_EQ(released(false), "");
  EXPECT_EQ(released(true), "lapsed");
  auto again = pending("lapsed");
  again.state = Waiting::parked;
  store(again);
  park("later", lapsed);
  auto untried = pending("later");
  untried.attempts = 0;
  store(untried);
  EXPECT_EQ(released(true), "later");
}

class Sweeps : public EngineBench {
 protected:
  Sweeps() { engine().environment().backlog.received_until = TimePoint::max(); }
  /// The message is untried, so it goes before the timers of its saga and aggregate.
  void store_message(const std::string& saga, const std::string& key) {
    const WaitingMessage row{.message_id = saga,
                             .stream = {"sale", "elsewhere"},
                             .version = 1,
                             .step = "Ship",
                             .saga_id = saga,
                             .aggregate = index_key(key)};
    store(row);
  }
  bool is_pending(const std::string& id) {
    return memory_.begin()->pending().find_waiting(timer_queue, id).has_value();
  }

  memory::MemoryBroker broker_{clock_};
  runtime::DueTimers timers_{engine(), retry_};
  runtime::Dispatcher dispatcher_{
      engine(), broker_, retry_, 0ms, {}, {.timers = std::bind_front(&runtime::DueTimers::jobs_for, &timers_)}};
  runtime::Sweeper sweeper_{engine(), dispatcher_};
};

TEST_F(Sweeps, ReachATimerBehindPagesOfTimersThatAreHeldBack) {
  std::vector<Deadline> timers;
  constexpr int held = 250;
  timers.reserve(held + 1);
  for (int i = 0; i < held; ++i)
    timers.push_back({std::to_string(i), "Lapse", std::to_string(i), "held", "", 0, "", clock_.now() - 1min + i * 1ms});
  timers.push_back({"free", "Lapse", "b", "free", "", 0, "", clock_.now()});
  commit([&](Transaction& other) { other.deadlines().arm(timers); });
  store_message("held", "a");
  EXPECT_EQ(sweeper_.step(), 0ms);
  EXPECT_FALSE(is_pending("free"));
  EXPECT_EQ(memory_.begin()->deadlines().backlog(9'999).entries, 250U);
}

TEST_F(Sweeps, ATimerWithALongKeyWaitsForAMessageOfItsAggregate) {
  const Deadline timer{"timer", "Lapse", std::string(1'001, 'k'), "saga", "", 0, "", clock_.now()};
  commit([&](Transaction& other) { other.deadlines().arm(std::span(&timer, 1)); });
  store_message("another saga", timer.key);
  EXPECT_EQ(sweeper_.step(), 0ms);
  EXPECT_TRUE(is_pending("timer"));
}

TEST_F(Sweeps, AndTheDispatcherGoOnAfterAnErrorButStopForAWrongSetUp) {
  auto disposition = Disposition::retry;
  memory_.on_moment([&](auto) { throw Error(disposition, "no table"); });
  EXPECT_EQ(sweeper_.step(), 200ms);
  EXPECT_EQ(logged("timer worker: no table"), 1);
  pass(1s);
  EXPECT_GE(dispatcher_.step(), 50ms);
  EXPECT_EQ(logged("stops"), 0);
  disposition = Disposition::stop;
  EXPECT_EQ(sweeper_.step(), std::nullopt);
  EXPECT_EQ(dispatcher_.step(), std::nullopt);
  EXPECT_EQ(logged("stops: no table"), 2);
}

}  // namespace
}  // namespace quadrille::scripted
