// The shop's sagas under thousands of schedules: who acts next, what gets lost or doubled, who dies or freezes where.
#include "unit/simulation/simulation.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cmath>
#include <iostream>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace simulation {
namespace {

using quadrille::testing::SagaState;

/// What all schedules together came to.
struct Total {
  std::size_t steps = 0;
  std::map<Act, std::size_t> faults;
  std::map<SagaState, std::size_t> sagas;
  std::optional<std::uint64_t> failing;  ///< the first seed that broke a rule

  void add(std::uint64_t seed, const Outcome& outcome) {
    steps += outcome.steps;
    for (const auto& [act, number] : outcome.faults) faults[act] += number;
    for (const auto& [state, number] : outcome.sagas) sagas[state] += number;
    if (!outcome.findings.empty()) failing = std::min(failing.value_or(seed), seed);
  }
};

/// On every processor.
Total simulate_all(std::uint64_t first, std::uint64_t count) {
  Total total;
  std::mutex mutex;
  std::atomic next = first;
  const auto work = [&] {
    Cast cast;
    for (auto seed = next++; seed < first + count; seed = next++) {
      const auto outcome = simulate(cast, seed, random_schedule(seed));
      const std::scoped_lock lock(mutex);
      total.add(seed, outcome);
      if (total.failing) next = first + count;
    }
  };
  std::vector<std::jthread> threads;
  for (unsigned i = 0; i < std::max(1U, std::thread::hardware_concurrency()); ++i) threads.emplace_back(work);
  threads.clear();
  return total;
}

TEST(Simulation, KeepsItsPromisesUnderEverySchedule) {
  constexpr std::uint64_t usual = 600;
  const auto only = number_from("QUADRILLE_SEED");
  const auto first = only.value_or(number_from("QUADRILLE_FIRST").value_or(1));
  const auto count = only ? 1 : number_from("QUADRILLE_SCHEDULES").value_or(usual);
  const auto began = std::chrono::steady_clock::now();
  auto total = simulate_all(first, count);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  if (total.failing) {
    Cast cast;
    const auto schedule = smallest(cast, *total.failing, Flaw::none);
    FAIL() << told(*total.failing, schedule, simulate(cast, *total.failing, schedule));
  }
  std::cout << count << " schedules, " << std::llround(static_cast<double>(count) / took.count()) << " a second, "
            << total.steps << " steps\n";
  for (const auto& [state, number] : total.sagas) std::cout << "  " << number << " sagas " << state << "\n";
  for (const auto& [act, number] : total.faults) std::cout << "  " << number << " times: " << name_of(act) << "\n";
  if (count < usual) return;  // too few for every end
  EXPECT_GT(total.sagas[SagaState::completed], 0U);
  EXPECT_GT(total.sagas[SagaState::cancelled], 0U);
  EXPECT_GT(total.sagas[SagaState::stuck], 0U);
}

/// Of a stream that a participant has not seen yet, the first version is on its way for longer than a gap waits: the
/// second must not be taken for the beginning, and the first be dropped when it comes.
TEST(Simulation, TakesNoSecondVersionForTheFirstHoweverLateThatComes) {
  constexpr std::int64_t longer_than_a_gap_waits = 120'000;
  Cast cast;
  for (std::size_t delivery = 0; delivery < 8; ++delivery) {
    const Schedule schedule{{Act::place, 0, 0, 100},
                            {Act::lose, delivery, 0, longer_than_a_gap_waits},
                            {Act::advance, 0, 0, longer_than_a_gap_waits * 5}};
    const auto outcome = simulate(cast, 1, schedule);
    EXPECT_TRUE(outcome.findings.empty()) << told(1, schedule, outcome);
  }
}

class BrokenPromise : public ::testing::TestWithParam<Flaw> {};

/// What the test above would say if the framework relied on a promise that is not kept.
TEST_P(BrokenPromise, IsFoundAndToldInFewDecisions) {
  constexpr std::uint64_t soon = 300;
  constexpr std::size_t few = 12;
  Cast cast;
  for (std::uint64_t seed = 1; seed <= soon; ++seed) {
    if (simulate(cast, seed, random_schedule(seed), GetParam()).findings.empty()) continue;
    const auto schedule = smallest(cast, seed, GetParam());
    std::cout << "schedule " << seed << "\n" << told(seed, schedule, simulate(cast, seed, schedule, GetParam()));
    EXPECT_LE(schedule.size(), few);
    return;
  }
  FAIL() << "no schedule of " << soon << " noticed";
}

INSTANTIATE_TEST_SUITE_P(Each, BrokenPromise, ::testing::ValuesIn(all_flaws),
                         [](const auto& parameter) { return name_of(parameter.param); });

TEST(Simulation, IsTheSameForTheSameSeed) {
  Cast cast;
  for (std::uint64_t seed = 1; seed < 10; ++seed) {
    const auto one = simulate(cast, seed, random_schedule(seed), Flaw::early_ack);
    const auto other = simulate(cast, seed, random_schedule(seed), Flaw::early_ack);
    EXPECT_EQ(one.findings, other.findings);
    EXPECT_EQ(one.sagas, other.sagas);
    EXPECT_EQ(one.faults, other.faults);
  }
}

}  // namespace
}  // namespace simulation
