#include "runtime/engine/scheduler.hpp"

#include "core/random.hpp"
#include "runtime/common/item_name.hpp"
#include "runtime/config/step_limit_text.hpp"
#include "runtime/engine/key_guard.hpp"
#include "support/places.hpp"
#include "testing/virtual_clock.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <random>
#include <regex>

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
  void record(JobRows&, bool) override {}
};

JobPtr job_of(int id, const std::string& key, const std::string& step) {
  static struct Source final : JobSource {
    Source() : JobSource({}) {}
    void finished(std::span<const JobPtr>) override {}
  } source;
  return std::make_shared<PlainJob>(
      source, Job::Description{.id = std::to_string(id), .key = key, .steps = {step}, .may_wait = step.empty()});
}

TEST(Scheduler, KeepsOrderExclusionAndLimitsUnderRandomSchedules) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    StepProfiles profiles({{"Slow", {.concurrency = 2}}}, 0);
    Scheduler scheduler(profiles, 2);
    std::map<std::string, std::vector<JobPtr>> added;
    std::map<std::string, std::vector<JobPtr>> done;
    std::map<std::string, std::vector<JobPtr>> taken;
    for (int round = 0; round < 3000 && (round < 100 || scheduler.size() > 0); ++round) {
      const auto key = std::to_string(random() % 6);
      if (round < 100) scheduler.add(added[key].emplace_back(job_of(round, key, random() % 3 == 0 ? "Slow" : "Fast")));
      const auto before = taken;
      for (const auto& job : scheduler.take({1 + random() % 5}, {})) {
        ASSERT_FALSE(before.contains(job->about.key));
        taken[job->about.key].push_back(job);
      }
      int launched = 0;
      for (const auto& [name, jobs] : taken)
        for (const auto& job : jobs) {
          if (job->step_name() == "Fast") continue;
          ASSERT_EQ(job->stage(), Stage::launching);
          ASSERT_EQ(jobs.size(), 1U);
          ASSERT_LE(++launched, 2);
        }
      const auto settled = std::to_string(random() % 6);
      const bool commits = random() % 4 != 0;
      for (const auto& job : taken[settled]) {
        if (commits) done[settled].push_back(job);
        job->advance(commits ? Move::finish : Move::requeue);
        scheduler.settle(job);
      }
      taken.erase(settled);
    }
    ASSERT_EQ(done, added);
  }
}

TEST(Scheduler, EventsWithoutAStepWaitBrieflyForAnotherJobOrAFullBatch) {
  StepProfiles profiles({}, 0);
  const auto with_jobs = [&](int count) {
    auto scheduler = std::make_unique<Scheduler>(profiles, 2);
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

TEST(JobStages, AreDrawnInTheManual) {
  std::set<std::string> drawn;
  std::ifstream page(root() / "framework/docs/internals/architecture.md");
  const std::regex arrow(R"(  ([a-z]+ --> [a-z]+).*)");
  std::smatch found;
  for (std::string line; std::getline(page, line);)
    if (std::regex_match(line, found, arrow)) drawn.insert(found[1]);
  // The picture has the usual way. Its text tells the rest: what is blocked, rolled back or cancelled.
  std::set<std::string> possible;
  for (int from = 0; from <= static_cast<int>(Stage::done); ++from)
    for (int move = 0; move <= static_cast<int>(Move::finish); ++move)
      if (const auto to = stage_after(static_cast<Stage>(from), static_cast<Move>(move)))
        possible.insert(std::string(name_of(static_cast<Stage>(from))) + " --> " + std::string(name_of(*to)));
  EXPECT_TRUE(std::ranges::includes(possible, drawn));
  for (int stage = 1; stage <= static_cast<int>(Stage::done); ++stage) {
    const auto name = name_of(static_cast<Stage>(stage));
    EXPECT_TRUE(std::ranges::any_of(drawn, [&](const auto& edge) { return edge.ends_with(name); })) << name;
  }
}

TEST(FanOutItem, OvertakesOnlyOtherItemsOfItsFanOutWithOtherKeys) {
  const auto item = ItemName::of("f 2 account b");
  EXPECT_EQ(item.key, "account b");
  EXPECT_TRUE(item.may_overtake(ItemName::of("f 1 account a")));
  for (const auto* earlier : {"f 2 account a", "f 1 account b", "g 1 account a", ""})
    EXPECT_FALSE(item.may_overtake(ItemName::of(earlier))) << earlier;
}

TEST(JobStages, RefuseToRunAJobThatHasLeft) {
  const auto job = job_of(0, "a", "Charge");
  job->advance(Move::finish);
  EXPECT_THROW(job->advance(Move::batch), std::logic_error);
}

TEST(Scheduler, StartsAStepAtItsRate) {
  StepLimits limits;
  read_step_limit("Charge.rate=600/m", limits);
  StepProfiles profiles(limits, 0);
  Scheduler scheduler(profiles, 2);
  for (int i = 0; i < 200; ++i) scheduler.add(job_of(i, std::to_string(i), "Charge"));
  std::size_t started = 0;
  for (auto passed = 0ms; passed < 9950ms; passed += 10ms)
    started += scheduler.take({100}, Instant(1h + passed)).size();
  EXPECT_EQ(started, 100U);
}

TEST(Scheduler, GivesEachStepItsShareOfABatch) {
  StepProfiles profiles({}, 0);
  Scheduler scheduler(profiles, 2);
  for (int i = 0; i < 1000; ++i) scheduler.add(job_of(i, std::to_string(i), i < 980 ? "Flood" : "Rare"));
  EXPECT_EQ(std::ranges::count(scheduler.take({30}, {}), "Rare", &Job::step_name), 15);
  EXPECT_NE(scheduler.take({1}, {}).at(0)->step_name(), scheduler.take({1}, {}).at(0)->step_name());
}

TEST(Scheduler, KeepsABacklogForBatchesWhileItsStepIsOnTrial) {
  StepProfiles profiles({}, 3);
  Scheduler scheduler(profiles, 2);
  for (int i = 0; i < 1000; ++i) scheduler.add(job_of(i, std::to_string(i), "Ship"));
  const auto trials = scheduler.take({100}, {});
  ASSERT_EQ(trials.size(), 16U);
  profiles.end_trial(*trials[0]);
  EXPECT_EQ(scheduler.take({100}, {}).size(), 1U) << "a trial run that takes long keeps no other waiting";
  for (const auto& job : trials) profiles.observe(*job, {});
  EXPECT_EQ(std::ranges::count(scheduler.take({100}, {}), Stage::batched, &Job::stage), 100);
}

JobPtr interrupted_job(int id, std::uint32_t interruptions) {
  auto job = job_of(id, std::to_string(id), "Charge");
  job->state.interruptions = interruptions;
  return job;
}

TEST(Scheduler, InterruptedJobsDoNotWaitForEachOther) {
  StepProfiles profiles({}, 0);
  Scheduler scheduler(profiles, 5);
  for (int i = 0; i < 30; ++i) scheduler.add(interrupted_job(i, 3));
  EXPECT_EQ(scheduler.take({100}, Instant(0s)).size(), 30U);
}

TEST(Scheduler, OnePauseServesAllJobsThatAskForIt) {
  StepProfiles profiles({}, 0);
  Scheduler scheduler(profiles, 2);
  for (int i = 0; i < 30; ++i) scheduler.add(interrupted_job(i, 1));
  for (const auto now : {0s, 1s, 2s, 3s}) {
    const auto jobs = scheduler.take({100}, Instant(now));
    ASSERT_EQ(jobs.size(), 1U);
    EXPECT_TRUE(jobs.front()->state.is_exclusive);
    jobs.front()->advance(Move::finish);
    scheduler.settle(jobs.front());
  }
  const auto rest = scheduler.take({100}, Instant(4s));
  EXPECT_EQ(rest.size(), 26U);
  EXPECT_TRUE(std::ranges::none_of(rest, [](const JobPtr& job) { return job->state.is_exclusive; }));
}

TEST(Scheduler, RunsNothingBesideAJobThatTheNextCrashWouldPark) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    StepProfiles profiles({{"Slow", {.concurrency = 3}}}, 0);
    Scheduler scheduler(profiles, 2);
    std::vector<JobPtr> running;
    for (int round = 0; round < 600; ++round) {
      if (round < 40) {
        const auto job = job_of(round, std::to_string(random() % 15), random() % 2 == 0 ? "Slow" : "Fast");
        job->state.interruptions = random() % 5 == 0 ? 1 : 0;
        scheduler.add(job);
      }
      std::ranges::copy(scheduler.take({3}, Instant(round * 1ms)), std::back_inserter(running));
      ASSERT_TRUE(running.size() < 2 || std::ranges::none_of(running, &Job::runs_alone)) << seed;
      if (running.empty() || random() % 3 == 0) continue;
      running.front()->advance(random() % 4 == 0 ? Move::requeue : Move::finish);
      scheduler.settle(running.front());
      running.erase(running.begin());
    }
    ASSERT_EQ(scheduler.size(), 0U) << seed;
  }
}

/// Runs steps of random lengths, some of which end the process without a trace, and restarts it.
TEST(Scheduler, BlamesEveryJobThatEndsTheProcessAndNoOther) {
  struct Work {
    Instant arrival;
    std::chrono::seconds length;
    bool kills = false;
    std::uint32_t starts = 0;
  };
  std::chrono::seconds paused{};
  for (unsigned seed = 0; seed < 40; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const SeededRandom delays(seed);
    const std::uint32_t limit = 2 + seed % 4;
    std::map<int, Work> left;
    constexpr int killers = 3;
    for (int i = 0; i < 14 * killers; ++i)
      left[i] = {Instant(random() % 50 * 1s), std::array{1s, 2s, 7s, 40s}[random() % 4], i % 14 == 10};
    int crashes = 0;
    for (Instant now; !left.empty(); ++crashes) {
      ASSERT_LE(crashes, 12 * killers);
      StepProfiles profiles({{"Charge", {}}}, 0);
      Scheduler scheduler(profiles, limit);
      std::set<int> added;
      std::multimap<Instant, JobPtr> running;
      for (bool alive = true; alive && !left.empty(); now += 1s) {
        for (const auto& [id, work] : left) {
          if (work.arrival > now || !added.insert(id).second) continue;
          scheduler.add(interrupted_job(id, work.starts));
        }
        for (const auto& job : scheduler.take({100}, now)) {
          auto& work = left.at(std::stoi(job->about.id));
          work.arrival = now + restart_delay(++work.starts);
          running.emplace(now + work.length, job);
        }
        if (scheduler.crashes().is_paused()) ++paused;
        for (const auto& [end, job] : running) {
          if (!scheduler.crashes().is_overdue(*job, now)) continue;
          job->state.is_exclusive = false;
          scheduler.crashes().release(*job);
        }
        while (alive && !running.empty() && running.begin()->first <= now) {
          const auto job = running.extract(running.begin()).mapped();
          alive = !left.at(std::stoi(job->about.id)).kills;
          for (const auto& [end, other] : running) ASSERT_FALSE(other->state.is_exclusive);
          if (alive || job->state.is_exclusive) left.erase(std::stoi(job->about.id));
          job->advance(Move::finish);
          scheduler.settle(job);
        }
      }
    }
  }
  EXPECT_LT(paused.count() / 40, 400) << "without restart delays, the slow steps take turns during pauses";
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
    job->advance(Move::launch);
    const bool admitted = KeyGuard(locks, *orphans, std::span(&job, 1), "alive", 5).admit(*job, clock);
    return std::pair(admitted, job->state.not_before);
  };
  EXPECT_EQ(admit(0, 0s).second, restart);
  orphans = std::make_unique<Orphans>();
  EXPECT_EQ(admit(0, 20s).second, restart) << "in the next process";
  for (const auto step : {0s, 39s, 1s, 29s}) EXPECT_FALSE(admit(1, step).first);
  orphans->restart_grace();
  EXPECT_FALSE(admit(1, 1s).first) << "after a pause";
  EXPECT_TRUE(admit(1, 30s).first);
  orphans->restart_grace();
  locks.attempt.blame = KeyLocks::Blame::own;
  EXPECT_TRUE(admit(1, 0s).first) << "an attempt that only counts a crash";
}

TEST(Scheduler, HoldsNothingUpAfterACrashWithAKnownCause) {
  StepProfiles profiles({}, 0);
  Scheduler scheduler(profiles, 2);
  for (int i = 0; i < 6; ++i) {
    const auto job = job_of(i, std::to_string(i), "Charge");
    job->state.interruptions = 1;
    job->state.blame = i == 0 ? KeyLocks::Blame::own : KeyLocks::Blame::other;
    scheduler.add(job);
  }
  EXPECT_EQ(scheduler.take({9}, {}).size(), 6U);
}

TEST(Scheduler, ExclusiveRunAndReadersExcludeEachOther) {
  StepProfiles profiles({}, 0);
  Scheduler scheduler(profiles, 2);
  const auto job = job_of(0, "a", "Charge");
  job->state.interruptions = 1;
  auto reading = scheduler.crashes().begin_reading();
  scheduler.add(job);
  EXPECT_EQ(scheduler.take({9}, Instant(1s)).size(), 0U);
  EXPECT_EQ(scheduler.crashes().begin_reading(), nullptr);
  reading.reset();
  EXPECT_EQ(scheduler.take({9}, Instant(2s)).size(), 1U);
  EXPECT_EQ(scheduler.crashes().paused_for(Instant(1s)), job.get());
  scheduler.crashes().release(*job);
  EXPECT_NE(scheduler.crashes().begin_reading(), nullptr);
}

TEST(StepProfiles, BatchAStepAfterItsTrialUntilItCallsOutside) {
  StepProfiles profiles({}, 1);
  const auto job = job_of(0, "a", "Charge");
  EXPECT_TRUE(profiles.isolates(*job));
  profiles.observe(*job, {});
  EXPECT_FALSE(profiles.isolates(*job));
  profiles.observe(*job, {.called_outside = true});
  for (int i = 0; i < 2000; ++i) profiles.observe(*job, {});
  EXPECT_TRUE(profiles.isolates(*job));
}

TEST(StepProfiles, IsolateAStepThatIsSlowButNotOneThatWaitsOrIsInterrupted) {
  const auto job = job_of(0, "a", "Ship");
  const auto is_ever_isolated = [&](const StepUsage& usage, int every) {
    StepProfiles profiles({}, 0);
    bool isolated = false;
    for (int run = 0; run < 100; ++run) {
      profiles.observe(*job, run % every == 0 ? usage : StepUsage{});
      isolated |= profiles.isolates(*job);
    }
    return isolated;
  };
  EXPECT_FALSE(is_ever_isolated({.database_time = 300ms}, 1));
  EXPECT_FALSE(is_ever_isolated({.own_time = 20ms}, 10));
  EXPECT_FALSE(is_ever_isolated({.database_time = 2s}, 1));
  EXPECT_TRUE(is_ever_isolated({.own_time = 20ms}, 2));
  EXPECT_TRUE(is_ever_isolated({.database_time = 70ms, .sql_time = 70ms}, 1));
}

TEST(StepProfiles, BatchAgainSoonAfterAPauseOfTheProcess) {
  const auto job = job_of(0, "a", "Ship");
  const auto isolated_runs = [&](int long_every) {
    StepProfiles profiles({}, 0);
    int isolated = 0;
    for (int run = 0; run < 2000; ++run) {
      profiles.observe(*job, {.own_time = run % long_every < 2 ? 150ms : 0ms});
      isolated += profiles.isolates(*job) ? 1 : 0;
    }
    return isolated;
  };
  EXPECT_LT(isolated_runs(1000), 60);
  EXPECT_GT(isolated_runs(100), 1900) << "a step that often hangs stays out of batches";
}

TEST(StepLimitText, RefusesWhatItCannotRead) {
  StepLimits limits;
  for (const auto* text :
       {"", "Charge", "Charge=5s", ".rate=1/s", "Charge.rate=5", "Charge.rate=0/s", "Charge.speed=1", "*.rate=5/s",
        "Charge.timeout=0s", "Charge.concurrency=-1", "Charge.concurrency=99999999999", "Charge.concurrency=2x"})
    EXPECT_THROW(read_step_limit(text, limits), std::invalid_argument) << text;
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
