#include "runtime/engine/scheduling/scheduler.hpp"

#include "runtime/common/batch_pace.hpp"
#include "runtime/config/step_limit_text.hpp"
#include "runtime/engine/commit/commit_invariants.hpp"
#include "runtime/engine/commit/key_guard.hpp"
#include "runtime/engine/step_run.hpp"
#include "testing/virtual_clock.hpp"

#include <gtest/gtest.h>

#include <random>

namespace quadrille {
namespace {

using namespace runtime;
using namespace std::chrono_literals;

/// The scheduler only looks at descriptions.
struct PlainJob final : Job {
  using Job::Job;
  void request(RowRequest&) override {}
  bool admit(JobRows&) override { return true; }
  void decide(UnitOfWork&) const override {}
  void record(JobRows&) override {}
};

JobPtr job_of(int id, const std::string& key, const std::string& step, std::set<std::string> aggregates = {}) {
  static struct Source final : JobSource {
    Source() : JobSource({}) {}
    void finished(std::span<const JobPtr>) override {}
  } source;
  return std::make_shared<PlainJob>(source, Job::Description{.id = std::to_string(id),
                                                             .key = key,
                                                             .steps = {step},
                                                             .aggregates = std::move(aggregates),
                                                             .may_wait = step.empty()});
}

TEST(CommitInvariants, RejectWhatOnlyAFaultyEngineWouldCommit) {
  const auto decided = [](const std::string& lease = {}) {
    auto job = std::make_shared<PlainJob>(job_of(0, "", "")->source, Job::Description{.id = "1", .lease = lease});
    job->result.set_decision({});
    return job;
  };
  const auto append = [](std::uint64_t seen, std::uint64_t version) {
    Decision decision;
    decision.based_on = {{{"order", "1"}, seen}};
    decision.events.emplace_back().stream = {"order", "1"};
    decision.events.back().version = version;
    return decision;
  };
  CommitInvariants invariants;
  const auto mark_of = [](const JobPtr& job) { return job->result.decided()->mark; };
  const auto rejects = [&](const JobPtr& job, const Decision& decision = {}) {
    return CommitInvariants(invariants).add(*job, {decision, {}, mark_of(job)}) != nullptr;
  };
  invariants.note_held(std::vector<Lease>{{"held", 1}});
  const auto first = decided("held");
  EXPECT_EQ(invariants.add(*first, {append(4, 5), {}, mark_of(first)}), nullptr);
  EXPECT_TRUE(rejects(first));
  EXPECT_FALSE(rejects(decided(), append(5, 6)));
  EXPECT_TRUE(rejects(decided(), append(5, 7)));
  EXPECT_TRUE(rejects(decided(), append(4, 6)));
  const auto next = decided("lost");
  next->result.build_on(mark_of(first));
  EXPECT_TRUE(rejects(next));
  next->attempt.begin();
  EXPECT_FALSE(rejects(next));
  next->result.build_on(mark_of(decided()));
  EXPECT_TRUE(rejects(next));
}

/// Plays the engine: transactions commit or roll back, chains stop early, and results are discarded.
TEST(Scheduler, KeepsOrderExclusionAndLimitsUnderRandomSchedules) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    StepProfiles profiles({{"Slow", {.concurrency = 2}}}, {.trial_runs = 0});
    Scheduler scheduler(profiles);
    std::map<std::string, std::vector<JobPtr>> added;
    std::map<std::string, std::vector<JobPtr>> done;
    std::vector<std::vector<JobPtr>> running;
    const auto give_back = [&](const std::vector<JobPtr>& jobs) {
      for (const auto& job : jobs)
        if (job->stage() != Stage::done) job->enter(Stage::queued);
      scheduler.settle(jobs);
    };
    for (int round = 0; round < 3000 && (round < 60 || scheduler.size() > 0); ++round) {
      const auto key = std::to_string(random() % 6);
      const std::string step = std::array{"Slow", "Fast", "Fast", ""}[random() % 4];
      const auto aggregate = step.empty() || random() % 2 == 0 ? key : std::to_string(random() % 7);
      if (round < 60) scheduler.add(added[key].emplace_back(job_of(round, key, step, {aggregate})));

      const bool commits = random() % 4 != 0;
      std::vector<JobPtr> loaded;
      std::vector<JobPtr> others;
      for (const auto& job : scheduler.take({1 + random() % 8}, {})) {
        if (job->stage() == Stage::attempting) job->attempt.begin();
        (commits && job->is_loading() ? loaded : others).push_back(job);
        if (commits && job->stage() == Stage::committing) done[job->about.key].emplace_back(job)->enter(Stage::done);
        if (!commits && random() % 2 == 0) job->fail({.kind = Failure::Kind::contention}, {}, {});
      }
      give_back(others);
      std::ranges::copy(chains_of(loaded), std::back_inserter(running));

      std::map<std::string_view, const void*> users;
      int slow = 0;
      for (const auto& chain : running)
        for (const auto& job : chain) {
          for (const auto name : job->keys()) ASSERT_EQ(users.try_emplace(name, &chain).first->second, &chain);
          ASSERT_TRUE(job->step_name() != "Slow" || (chain.size() == 1 && job->attempt.exists() && ++slow <= 2));
        }
      if (running.empty() || random() % 2 == 0) continue;
      std::swap(running[random() % running.size()], running.back());
      for (const auto& job : running.back()) {
        if (random() % 5 == 0) break;
        job->result.set_decision({});
      }
      give_back(running.back());
      running.pop_back();
    }
    ASSERT_EQ(done, added);
  }
}

TEST(Scheduler, AwaitedJobPassesAnAttemptThatWasRolledBack) {
  StepProfiles profiles({{"Slow", {.concurrency = 2}}}, {.trial_runs = 0});
  Scheduler scheduler(profiles);
  const std::vector jobs{job_of(0, "order", ""), job_of(1, "order", "Slow"), job_of(2, "order", "Slow")};
  for (const auto& job : jobs) scheduler.add(job);
  const auto batch = scheduler.take({100}, {});
  ASSERT_EQ(batch.size(), 2U);
  // The commit of job 1's attempt has failed, and then another instance has begun job 2.
  jobs[1]->attempt.begin();
  jobs[0]->attempt.block("2");
  for (const auto& job : batch) job->enter(Stage::queued);
  scheduler.settle(batch);
  EXPECT_EQ(scheduler.take({100}, {}), std::vector{jobs[2]});
}

// Each letter is a job of one queue, with its place as its aggregate. After their load, a job has decided (d), has
// decided and is blocked (b), must run again (r), must do so under its attempt (a), starts no step (e) or is still
// taken (t).
TEST(Scheduler, AJobKeepsItsKeysUnderAnAttemptOrWhileNothingDelaysItsCommit) {
  const auto free_aggregates = [](const std::string& states) {
    StepProfiles profiles({}, {.trial_runs = 0});
    Scheduler scheduler(profiles);
    for (int i = 0; const char state : states) {
      scheduler.add(job_of(i, "queue", state == 'e' ? "" : "Charge", {std::to_string(i)}));
      ++i;
    }
    std::vector<JobPtr> returned;
    for (std::size_t i = 0; const auto& job : scheduler.take({100}, {})) {
      const char state = states[i++];
      if (state == 't') continue;
      if (state == 'd' || state == 'b') job->result.set_decision({});
      if (state == 'b') job->attempt.block("");
      if (state == 'a') job->attempt.begin();
      returned.emplace_back(job)->enter(Stage::queued);
    }
    scheduler.settle(returned);
    std::string free;
    for (std::size_t i = 0; i < states.size(); ++i) {
      const auto aggregate = std::to_string(i);
      scheduler.add(job_of(9, aggregate, "Ship"));
      free += scheduler.take({.max_jobs = 9, .only_key = aggregate}, {}).empty() ? "-" : aggregate;
    }
    return free;
  };
  const std::map<std::string, std::string> cases{{"dd", "--"}, {"dr", "-1"}, {"rd", "01"},   {"bd", "01"},
                                                 {"db", "-1"}, {"ad", "-1"}, {"da", "--"},   {"ra", "0-"},
                                                 {"td", "--"}, {"tr", "-1"}, {"ded", "-1-"}, {"drd", "-12"}};
  for (const auto& [states, free] : cases) EXPECT_EQ(free_aggregates(states), free) << states;
}

JobPtr job_with(Job::Description about, bool is_backlog = false) {
  static struct Source final : JobSource {
    Source() : JobSource({.is_backlog = true}) {}
    void finished(std::span<const JobPtr>) override {}
  } backlog;
  if (about.key.empty()) about.key = "queue";
  return std::make_shared<PlainJob>(is_backlog ? backlog : job_of(0, "", "")->source, std::move(about));
}

// The queue has events whose step has a limit (l), or is pending too (p), or cancels too (c); events with an unlimited
// step (u) or without one (e); and commands (m).
TEST(Scheduler, ACancellationPassesOnlyLimitedEventsThatNeedNotStayBeforeIt) {
  const auto order = [](const std::string& queued, const std::string& stream = "other", bool is_backlog = false) {
    StepProfiles profiles({{"Slow", {.concurrency = 1}}}, {});
    Scheduler scheduler(profiles);
    for (const char kind : queued) {
      Job::Description about{.id = {kind}, .cancels = kind == 'c'};
      if (kind != 'e') about.steps = {kind == 'u' ? "Fast" : "Slow"};
      if (kind != 'm') about.stream = {"sale", "own"};
      scheduler.add(job_with(about, kind == 'p'));
    }
    scheduler.add(job_with({.id = "X", .steps = {"Refund"}, .cancels = true, .stream = {"sale", stream}}, is_backlog));
    std::string ids;
    for (const auto& job : scheduler.remove_if([](Job&) { return true; })) ids += job->about.id;
    return ids;
  };
  for (const std::string expected : {"Xll", "Xlel", "eXle", "eeX", "luX", "uXl", "lcX", "lmX", "Xp"}) {
    auto queued = expected;
    std::erase(queued, 'X');
    EXPECT_EQ(order(queued), expected);
  }
  EXPECT_EQ(order("lp", "own"), "lXp");
  EXPECT_EQ(order("lp", "own", true), "lpX");
  EXPECT_EQ(order("lp", "other", true), "Xlp");
}

// The queue has jobs that are usual (u), have decided (d), start no step (e), run alone (i), must lead (l), are items
// that run alone (m), have an attempt (a), were blocked (b), are pending (p), or cancel and have decided (c).
TEST(Scheduler, ABatchTakesTheJobsOfAQueueUpToTheFirstThatNeedsTheirCommit) {
  const auto stages = [](const std::string& queued, const Scheduler::Demand& demand = {9}) {
    StepProfiles profiles({}, {.trial_runs = 0});
    Scheduler scheduler(profiles);
    for (const char kind : queued) {
      const auto job = job_with({.id = {kind},
                                 .steps = kind == 'e' ? std::set<std::string>() : std::set<std::string>{"Charge"},
                                 .isolate = kind == 'i' || kind == 'm',
                                 .must_lead = kind == 'l',
                                 .may_wait = kind == 'e',
                                 .cancels = kind == 'c',
                                 .is_movable_item = kind == 'm'},
                                kind == 'p');
      if (kind == 'd' || kind == 'c') job->result.set_decision({});
      if (kind == 'a') job->attempt.begin();
      if (kind == 'b') job->attempt.block("");
      scheduler.add(job);
    }
    std::string taken;  // loading, attempting, committing or deferring
    for (const auto& job : scheduler.take(demand, {})) taken += "-LA-CD"[static_cast<int>(job->stage())];
    return taken;
  };
  const std::map<std::string, std::string> cases{
      {"uu", "LL"}, {"ud", "L"},  {"ue", "LL"}, {"eu", "CL"}, {"dde", "CCC"}, {"du", "C"},
      {"iu", "A"},  {"ui", "L"},  {"ei", "CA"}, {"lu", "LL"}, {"ul", "L"},    {"mmu", "DD"},
      {"um", "L"},  {"au", "AL"}, {"bb", "AL"}, {"cp", "C"},  {"ep", "CL"},   {"dm", "CD"}};
  for (const auto& [queued, taken] : cases) EXPECT_EQ(stages(queued), taken) << queued;
  EXPECT_EQ(stages("uuu", {2}), "LL");
  EXPECT_EQ(stages("ei", {.max_jobs = 9, .may_launch = false}), "C");
  EXPECT_EQ(stages("u", {.max_jobs = 9, .only_key = "another"}), "");
}

TEST(Scheduler, ABatchEndsAtItsLimitsOfBytesAndKeys) {
  const auto taken = [](const std::string& keys, std::size_t bytes) {
    Tuning tuning{.trial_runs = 0};
    tuning.max_batch_bytes = 100;
    tuning.max_batch_keys = 3;
    StepProfiles profiles({}, tuning);
    Scheduler scheduler(profiles);
    for (const char key : keys) scheduler.add(job_with({.key = {key}, .steps = {"Charge"}, .bytes = bytes}));
    const auto batch = scheduler.take({9}, {});
    for (const auto& job : batch) job->enter(Stage::done);
    scheduler.settle(batch);
    const auto left = scheduler.load_of(batch.at(0)->source);
    EXPECT_EQ(left.jobs, keys.size() - batch.size());
    EXPECT_EQ(left.bytes, left.jobs * bytes);
    return batch.size();
  };
  EXPECT_EQ(taken("aaaaa", 50), 2U);
  EXPECT_EQ(taken("aaaaa", 49), 3U);
  EXPECT_EQ(taken("abcde", 50), 2U);
  EXPECT_EQ(taken("aabcd", 1), 4U);
}

TEST(StepProfiles, KeepTheLowerOfARateAndTheShareOfATotalRate) {
  StepProfiles profiles({{"Charge", {.rate = 10, .total_rate = 40}}}, {});
  profiles.share_rate("Charge", 1);
  EXPECT_EQ(profiles.rate_of("Charge"), 10);
  profiles.share_rate("Charge", 0.125);
  EXPECT_EQ(profiles.rate_of("Charge"), 5);
}

TEST(Scheduler, EventsWithoutAStepWaitBrieflyForAnotherJobOrAFullBatch) {
  StepProfiles profiles({}, {.trial_runs = 0});
  const auto with_jobs = [&](int count) {
    auto scheduler = std::make_unique<Scheduler>(profiles);
    for (int id = 0; id < count; ++id) scheduler->add(job_of(id, std::to_string(id % 3), ""), Instant{});
    return scheduler;
  };
  EXPECT_FALSE(with_jobs(31)->needs_batch(100, Instant{} + 49ms));
  EXPECT_TRUE(with_jobs(1)->needs_batch(100, Instant{} + 50ms));
  EXPECT_TRUE(with_jobs(32)->needs_batch(100, {}));
  EXPECT_TRUE(with_jobs(1)->needs_batch(1, {}));
  for (const auto* key : {"0", "another"}) {
    const auto scheduler = with_jobs(2);
    scheduler->add(job_of(2, key, "Charge"));
    EXPECT_TRUE(scheduler->needs_batch(100, {})) << key;
    EXPECT_EQ(scheduler->take({100}, {}).size(), 3U) << key;
  }
}

TEST(Scheduler, OnlyJobsThatWouldQueueForAConnectionWaitForALargerBatch) {
  StepProfiles profiles({}, {.trial_runs = 0});
  profiles.observe(*job_of(0, "a", "Charge"), 0ms, true);
  for (const auto* step : {"Charge", "Ship"}) profiles.note_own_transaction(*job_of(0, "a", step));
  const auto starts = [&](const char* step, ConnectionQueues queues, std::chrono::milliseconds waited = 0ms) {
    Scheduler scheduler(profiles);
    scheduler.add(job_of(1, "b", step), Instant{});
    return scheduler.needs_batch(100, Instant{} + waited, queues);
  };
  EXPECT_TRUE(starts("Ship", {}));
  EXPECT_FALSE(starts("Ship", {.of_all_steps = true}, 49ms));
  EXPECT_TRUE(starts("Ship", {.of_all_steps = true}, 50ms));
  EXPECT_TRUE(starts("Ship", {.of_slow_steps = true}));
  EXPECT_FALSE(starts("Charge", {.of_slow_steps = true}));
  EXPECT_TRUE(starts("Notify", {.of_all_steps = true, .of_slow_steps = true}));
}

TEST(Scheduler, StartsAStepAtItsRate) {
  StepLimits limits;
  read_step_limit("Charge.rate=600/m", limits);
  StepProfiles profiles(limits, {.trial_runs = 0});
  Scheduler scheduler(profiles);
  for (int i = 0; i < 200; ++i) scheduler.add(job_of(i, std::to_string(i), "Charge"));
  std::size_t started = 0;
  for (auto passed = 0ms; passed < 9950ms; passed += 10ms)
    started += scheduler.take({100}, Instant(1h + passed)).size();
  EXPECT_EQ(started, 100U);
}

TEST(Scheduler, GivesEachStepItsShareOfABatch) {
  StepProfiles profiles({}, {.trial_runs = 0});
  Scheduler scheduler(profiles);
  for (int i = 0; i < 1000; ++i) scheduler.add(job_of(i, std::to_string(i), i < 980 ? "Flood" : "Rare"));
  EXPECT_EQ(std::ranges::count(scheduler.take({30}, {}), "Rare", &Job::step_name), 15);
  EXPECT_NE(scheduler.take({1}, {}).at(0)->step_name(), scheduler.take({1}, {}).at(0)->step_name());
}

TEST(BatchPace, PausesOnlyBetweenSmallBatchesThatHaveBecomeSlow) {
  for (const auto usual : {1ms, 30ms}) {
    BatchPace pace;
    for (int i = 0; i < 100; ++i) ASSERT_EQ(pace.after(usual * (1 + i % 2), 1), 0ms);
  }
  BatchPace pace;
  for (int i = 0; i < 100; ++i) static_cast<void>(pace.after(2ms, 1));
  EXPECT_EQ(pace.after(20ms, 1), 0ms) << "a single slow one";
  for (int i = 0; i < 20; ++i) static_cast<void>(pace.after(20ms, 1));
  EXPECT_GT(pace.after(20ms, 1), 20ms);
  EXPECT_EQ(pace.after(20ms, 100), 0ms);
}

TEST(CrashCount, KeepsNamedAndUnknownEndsApart) {
  using enum KeyLocks::Blame;
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    CrashCount count;
    std::map<KeyLocks::Blame, int> ends;
    while (ends[own] < 5 && ends[unknown] + ends[shared] < 8) {
      ASSERT_FALSE(count.failure(5, "step Charge")) << seed;
      auto attempt = count.into({}, {});
      attempt.owner_is_alive = random() % 4 == 0;  // the run has only timed out
      if (!attempt.owner_is_alive) ++ends[attempt.blame = std::array{own, other, unknown, shared}[random() % 4]];
      count = CrashCount::of(attempt);
    }
    const auto reason = count.failure(5, "step Charge").value_or(Failure{}).reason;
    EXPECT_NE(reason.find(ends[own] == 5 ? "fix the crash" : "cause unknown"), std::string::npos) << seed;
  }
}

TEST(StepProfiles, SkipTheAttemptWhileAStepIsQuickAndHasNeverCalled) {
  StepProfiles profiles({}, {.trial_runs = 1});
  const auto job = job_of(0, "a", "Charge");
  const auto isolates_after = [&](int runs, bool was_quick, bool has_called) {
    for (; runs > 0; --runs) profiles.observe(*job, was_quick ? 1ms : 20ms, has_called);
    return profiles.isolates(*job);
  };
  EXPECT_TRUE(isolates_after(1, false, false));
  EXPECT_FALSE(isolates_after(1, true, false));
  EXPECT_FALSE(isolates_after(8, false, false));
  EXPECT_TRUE(isolates_after(1, false, false));
  EXPECT_FALSE(isolates_after(1, true, false));
  EXPECT_TRUE(isolates_after(1, true, true));
  EXPECT_TRUE(isolates_after(100, true, false));
}

TEST(KeyGuard, RestartDelayOutlastsProcessesAndNothingOvertakesIt) {
  struct Locks final : KeyLocks {
    Attempt attempt{.key = "a", .job = "0", .owner = "dead", .starts = 4};
    State lock(std::span<const std::string>) override { return {.attempts = {{"a", attempt}}}; }
    void begin(std::span<const Attempt>) override {}
    void end(std::span<const Attempt>) override {}
  } locks;
  testing::VirtualClock clock;
  locks.attempt.expires_at = locks.attempt.restart_at = clock.now() + 60s;
  const auto restart = clock.steady() + 60s;
  auto orphans = std::make_unique<Orphans>();
  const auto admit = [&](int id, std::chrono::seconds after) {
    clock.set(clock.now() + after);
    const auto job = job_of(id, "a", "Charge");
    BatchOpening opening(locks);
    const bool admitted = KeyGuard(opening, *orphans, std::span(&job, 1), "alive", 5).admit(*job, clock);
    return std::pair(admitted, job->retries.not_before());
  };
  EXPECT_EQ(admit(0, 0s).second, restart);
  orphans = std::make_unique<Orphans>();
  EXPECT_EQ(admit(0, 20s).second, restart) << "in the next process";
  for (const auto step : {0s, 39s, 1s, 29s}) EXPECT_FALSE(admit(1, step).first);
  EXPECT_TRUE(admit(1, 1s).first);
}

// The job "0" of the instance "me" has begun an attempt (a), decided (d), failed with an open call (f), timed out (t),
// been refused (r) or been cancelled (c).
TEST(KeyGuard, AdmitsAJobAndEndsTheRowOnItsKeyByWhoseThatIs) {
  struct Locks final : KeyLocks {
    Attempt attempt;
    std::string done;
    State lock(std::span<const std::string>) override { return {.attempts = {{"a", attempt}}}; }
    void begin(std::span<const Attempt> rows) override {
      for (const auto& row : rows) done += row.starts == 0 ? ", reserves " + row.key : ", counts";
    }
    void end(std::span<const Attempt>) override { done += ", ends"; }
  };
  const auto outcome = [](const KeyLocks::Attempt& found, const std::string& state) {
    const auto has = [&](char letter) { return state.find(letter) != std::string::npos; };
    const auto job = job_of(0, "a", "Charge");
    if (has('a')) job->attempt.begin();
    if (has('d')) job->result.set_decision({});
    if (has('f')) job->result.set_failure({});
    if (has('f')) job->calls.records.push_back({.status = {CallStatus::State::unknown}});
    if (has('t')) job->attempt.note_timeout();
    if (has('r')) job->result.note_admission(false);
    if (has('c')) job->result.cancel();
    Locks locks;
    locks.attempt = found;
    Orphans orphans;
    const testing::VirtualClock clock;
    BatchOpening opening(locks);
    KeyGuard guard(opening, orphans, std::span(&job, 1), "me", 5);
    const bool is_admitted = guard.admit(*job, clock);
    if (is_admitted) guard.end_attempt(*job, clock.now());
    guard.write();
    return (is_admitted ? "goes" : "waits") + job->attempt.blocked_by() +
           (has('a') && !job->attempt.exists() ? ", has lost" : "") +
           (job->attempt.was_interrupted() ? ", resumes" : "") + locks.done;
  };
  const KeyLocks::Attempt own{.key = "a", .job = "0", .owner = "me", .starts = 1, .running = true};
  EXPECT_EQ(outcome(own, "ad"), "goes, ends");
  EXPECT_EQ(outcome(own, "af"), "goes, ends, reserves a");
  EXPECT_EQ(outcome(own, "afr"), "goes, ends");
  EXPECT_EQ(outcome(own, "adt"), "goes, ends, counts");
  EXPECT_EQ(outcome({"a", "7", "me", 1}, "d"), "goes");
  EXPECT_EQ(outcome({"a", "0", "me", 0}, "ad"), "goes, has lost, ends");
  EXPECT_EQ(outcome({"a", "0", "me", 0}, "r"), "goes");
  EXPECT_EQ(outcome({"a", "7", "other", 0}, "d"), "goes");
  const KeyLocks::Attempt running{.key = "a", .job = "7", .owner = "other", .starts = 1, .running = true};
  EXPECT_EQ(outcome(running, "ad"), "waits7, has lost");
  EXPECT_EQ(outcome(running, "c"), "goes");
  EXPECT_EQ(outcome({"a", "7", "dead", 1}, ""), "waits7");
  EXPECT_EQ(outcome({"a", "0", "dead", 1}, ""), "waits, resumes");
  EXPECT_EQ(outcome({"a", "0", "dead", 1}, "d"), "goes, ends");
}

TEST(StepLimitText, RefusesWhatItCannotRead) {
  StepLimits limits;
  for (const auto* text :
       {"", "Charge", "Charge=5s", ".rate=1/s", "Charge.rate=5", "Charge.rate=0/s", "Charge.speed=1", "*.rate=5/s",
        "Charge.timeout=0s", "Charge.concurrency=-1", "Charge.concurrency=99999999999", "Charge.concurrency=2x"})
    EXPECT_THROW(read_step_limit(text, limits), std::invalid_argument) << text;
}

TEST(OperatorLimits, PauseTheUndoingOfALateSuccessWithItsCompensation) {
  contract::Participant payment;
  auto& finish = payment.steps.emplace_back();
  finish.compensated_by = "Refund";
  finish.undone_by = "UndoLateCharge";
  const auto is_paused_with = [&](const std::string& step) {
    const std::array limits{OperatorLimit{.step = step, .is_paused = true}};
    return is_paused(with_operator_limits({}, limits, payment), "UndoLateCharge");
  };
  EXPECT_TRUE(is_paused_with("Refund"));
  EXPECT_FALSE(is_paused_with("Charge"));
}

TEST(StepLimitText, MutatedTextIsRefusedOrWithinBounds) {
  std::mt19937 random(1);
  const std::string signs = "0199./=- smh\xff";
  for (int i = 0; i < 20'000; ++i) {
    std::string text = std::array{"A.rate=50/s", "A.timeout=5s", "A.concurrency=20"}[i % 3];
    text.replace(random() % text.size(), random() % 3, random() % 20, signs[random() % signs.size()]);
    StepLimits limits;
    try {
      read_step_limit(text, limits);
    } catch (const std::invalid_argument&) {
      continue;
    }
    const auto& limit = limits.begin()->second;
    ASSERT_TRUE(limit.concurrency >= 1 && limit.concurrency <= 2048 && limit.rate <= 1e6 && limit.timeout > 0s &&
                limit.timeout <= 24h)
        << text;
  }
}

}  // namespace
}  // namespace quadrille
