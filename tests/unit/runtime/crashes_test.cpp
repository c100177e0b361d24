// How an instance counts the ends of processes against jobs and upcasters.
#include "runtime/engine/crashes/crash_notes.hpp"
#include "runtime/timers/timer_job.hpp"
#include "unit/runtime/engine_bench.hpp"

#include <csignal>
#include <iostream>
#include <sys/resource.h>

namespace quadrille::scripted {
namespace {

using Blame = KeyLocks::Blame;

class Crashes : public EngineBench {
 protected:
  /// The attempt of an instance that has died, unless it names another owner.
  void leave(KeyLocks::Attempt left) {
    if (left.job.empty()) left.job = "job-" + left.key;
    if (left.owner.empty()) left.owner = "dead";
    left.expires_at = clock_.now() + 1h;
    commit([&](Transaction& other) {
      static_cast<void>(other.leases().acquire(Texts{"instance/alive"}, "alive", 1h));
      other.key_locks().begin(std::span(&left, 1));
    });
  }
  /// How many seconds the job waits before it runs, or -1.
  int seconds_until_run(const Job& one) {
    run({one});
    for (int seconds = 0; seconds < 40; ++seconds) {
      pass(seconds == 0 ? 0s : 1s);
      if (one->runs > 0) return seconds;
    }
    return -1;
  }
  Message retired(const std::string& sale) {
    auto event = opened(sale);
    event.type = "kiosk.Begun";
    return to_message(event);
  }
  void redeliver(const std::string& sale) { run({delivery(retired(sale), runtime::MessageJob::Past::suspect)}); }
  static std::string upcasting(const std::string& sale) { return "upcast\x1f" + sale + "@1"; }
};

TEST_F(Crashes, AnInterruptedJobWaitsLongerTheMoreLikelyItIsTheCause) {
  leave({.key = "a", .starts = 1, .blame = Blame::own, .restart_at = clock_.now() + 9s});
  EXPECT_EQ(seconds_until_run(job("a")), 0);
  leave({.key = "b", .starts = 4, .blame = Blame::own, .crashes = 3});
  EXPECT_EQ(seconds_until_run(job("b")), 3);
  leave({.key = "c", .starts = 3, .blame = Blame::other, .restart_at = clock_.now() + 9s, .crashes = 2});
  EXPECT_EQ(seconds_until_run(job("c")), 0);
  EXPECT_EQ(store_.take_trace(), "");

  leave({.key = "d", .starts = 1, .restart_at = clock_.now() + 2s});
  EXPECT_EQ(seconds_until_run(job("d")), 2);
  EXPECT_THAT(store_.take_trace(), ::testing::StartsWith("share:dead"));
  EXPECT_EQ(logged("it is delayed"), 0);
  leave({.key = "e", .starts = 2, .blame = Blame::shared, .restart_at = clock_.now() + 4s});
  EXPECT_EQ(seconds_until_run(job("e")), 4);
  EXPECT_EQ(logged("the process ended 2 times while step Charge of saga saga-e ran; it is delayed by 4 s to find out"),
            1);
}

TEST_F(Crashes, AJobFailsWithoutARunAfterFiveCrashesOrEightUnknownEnds) {
  leave({.key = "a", .starts = 5, .blame = Blame::own, .crashes = 4});
  leave({.key = "b", .starts = 8, .restart_at = clock_.now() + 1h});
  const auto crashing = job("a");
  const auto unlucky = job("b");
  run({crashing, unlucky});
  EXPECT_EQ(crashing->runs + unlucky->runs, 0);
  EXPECT_EQ(reason_of(crashing), "the process ended 5 times while step Charge ran; fix the crash, then retry");
  EXPECT_THAT(reason_of(unlucky), ::testing::HasSubstr("8 times while step Charge ran beside others, cause unknown"));
  EXPECT_EQ(attempt("a").starts + attempt("b").starts, 0U);
}

TEST_F(Crashes, AnAttemptThatThisInstanceHasTakenOverKeepsItsCount) {
  leave({.key = "a", .owner = "me", .starts = 4, .crashes = 2});
  const auto resumed = job("a");
  KeyLocks::Attempt during;
  resumed->run = [&](runtime::UnitOfWork&) { during = attempt("a"); };
  run({resumed});
  EXPECT_EQ(during.starts, 4U);
  EXPECT_EQ(during.crashes, 2U);
}

TEST_F(Crashes, ACommandLearnsAtOnceThatItRunsElsewhereAndKeepsTheCountOfATimedOutRun) {
  const auto command = [this](const std::string& key) {
    auto one = std::make_shared<ScriptedJob>(
        runtime::Job::Description{.id = "job-" + key, .key = "a", .request_key = key}, commands());
    run({one});
    return one;
  };
  leave({.key = "running", .owner = "alive", .starts = 1});
  const auto refused = command("running");
  EXPECT_TRUE(refused->is_finished && refused->result.is_cancelled());
  leave({.key = "timed out", .owner = "me", .starts = 1});
  EXPECT_EQ(command("timed out")->runs, 1);
  EXPECT_EQ(attempt("timed out").starts, 1U);
  EXPECT_EQ(counting_attempt(*refused, "me").key, "running");
}

TEST_F(Crashes, ATimerThatKeepsCrashingIsParked) {
  const Deadline timer{.id = "job-a", .step = "Lapse", .key = "a", .saga_id = "saga-a", .due_at = clock_.now()};
  const auto due = pending_timer(timer, PendingKind::timer, clock_.now());
  commit([&](Transaction& other) { other.pending().add_waiting(timer_queue, std::span(&due, 1)); });
  leave({.key = "a", .starts = 5, .blame = Blame::own, .crashes = 4});
  run({std::make_shared<runtime::TimerJob>(test_source(), engine().context(), retry_, due)});
  EXPECT_EQ(memory_.begin()->pending().look(timer_queue, {}, 1).at(0).state, Waiting::parked);
  EXPECT_EQ(recorded(), Texts{"StepStuck"});
  EXPECT_EQ(logged("parked: the process ended 5 times while step Lapse ran"), 1);
}

TEST_F(Crashes, UpcastersOfARedeliveryRunUnderAnAttemptThatCountsEarlierCrashes) {
  leave({.key = upcasting("a"), .starts = 4, .blame = Blame::own, .crashes = 3});
  std::vector<std::uint32_t> starts;
  memory_.on_moment([&](memory::MemoryStore::Moment moment) {
    if (moment == memory::MemoryStore::Moment::after_commit) starts.push_back(attempt(upcasting("a")).starts);
  });
  const auto message = delivery(retired("a"), runtime::MessageJob::Past::suspect);
  memory_.on_moment({});
  EXPECT_EQ(starts, (std::vector<std::uint32_t>{5, 0}));
  EXPECT_EQ(store_.take_trace(), "share:dead");
  run({message});

  redeliver("b");
  leave({.key = upcasting("c"), .owner = "me", .starts = 2, .crashes = 1});
  redeliver("c");
  EXPECT_EQ(kiosk_.charged, (Texts{"a", "b", "c"}));
  EXPECT_EQ(store_.take_trace(), "");
}

TEST_F(Crashes, AMessageIsParkedForItsUpcastersAndWaitsForThoseOfALivingInstance) {
  const std::string reason =
      "the process ended 5 times while an upcaster of kiosk.Begun ran; fix the crash, then retry";
  leave({.key = upcasting("a"), .starts = 5, .blame = Blame::own, .crashes = 4});
  redeliver("a");
  EXPECT_EQ(pending("a@1").state, Waiting::parked);
  EXPECT_EQ(pending("a@1").reason, reason);
  EXPECT_EQ(attempt(upcasting("a")).starts, 0U);
  EXPECT_EQ(reason_of(delivery(retired("a"), runtime::MessageJob::Past::suspect)), reason);

  leave({.key = upcasting("b"), .owner = "alive", .starts = 1});
  redeliver("b");
  EXPECT_EQ(pending("b@1").reason, "another instance is upcasting this message");
  EXPECT_EQ(pending("b@1").due_at, clock_.now() + 1s);
  EXPECT_EQ(attempt(upcasting("b")).owner, "alive");
  EXPECT_EQ(reason_of(delivery(retired("b"), runtime::MessageJob::Past::suspect)), pending("b@1").reason);
  EXPECT_EQ(kiosk_.charged, Texts());
}

TEST_F(Crashes, ACrashIsBlamedOnItsJobOnlyByItsOwnParticipant) {
  const auto quick = job("a");
  note_crash(engine().context(), runtime::CrashSite(*part_, quick->about), quick);
  EXPECT_EQ(attempt("job\x1fjob-a").starts, 1U);
  EXPECT_FALSE(attempt("job\x1fjob-a").running);
  note_crash(engine().context(), runtime::CrashSite(*part_, {.id = "message"}), nullptr);
  note_crash(engine().context(), runtime::CrashSite(runtime::Part(kiosk_), quick->about), nullptr);
  EXPECT_EQ(store_.take_trace(), "blame:me:job-a blame:me:message blame:me:");
  EXPECT_EQ(logged("step Charge has crashed the process saga=saga-a"), 1);
  EXPECT_EQ(logged("an upcaster has crashed the process"), 1);
}

TEST_F(Crashes, AFatalSignalInAStepIsNotedBeforeItEndsTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto crash = [this] {
    const rlimit no_core_file{};
    ::setrlimit(RLIMIT_CORE, &no_core_file);
    runtime::CrashWitness::install_handlers();
    store_.script.on = [](const std::string& word) { std::cerr << word << '\n'; };
    settings_.drive = runtime::Drive::threads;
    const auto crashing = job("a");
    crashing->run = [](runtime::UnitOfWork&) { std::abort(); };
    run({crashing});
    std::this_thread::sleep_for(30s);
  };
  EXPECT_EXIT(crash(), ::testing::KilledBySignal(SIGABRT), "blame:me:job-a");
}

}  // namespace
}  // namespace quadrille::scripted
