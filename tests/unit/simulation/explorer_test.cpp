// An order of the shop under every schedule that differs from the plain one in few places: systematic, not random.
#include "unit/simulation/explorer.hpp"

#include "unit/simulation/simulation.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <vector>

namespace simulation {
namespace {

constexpr Decision paid{Act::place, 0, 0, 100};
constexpr Decision too_dear{Act::place, 0, 0, 800};
constexpr Decision more_than_there_is{Act::place, 0, 3, 100};

std::size_t depth() {
  const char* given = std::getenv("QUADRILLE_DEPTH");
  return given == nullptr ? 1 : std::strtoull(given, nullptr, 10);
}

TEST(Explorer, TakesEveryWayThatTheContractsDeclareAndBreaksNoRule) {
  Cast cast;
  const auto explored = explore(cast, {paid, too_dear, more_than_there_is}, depth());
  std::cout << explored.text();
  EXPECT_TRUE(explored.findings.empty());
  for (const auto& branch : explored.branches) EXPECT_GT(branch.times, 0U) << quadrille::coverage::text_of(branch);
}

/// And tells a schedule that has it again.
TEST(Explorer, FindsEachBrokenPromiseByOneDifference) {
  Cast cast;
  for (const auto flaw : all_flaws) {
    if (flaw == Flaw::no_attempt) continue;  // needs two instances to race on one key; BrokenPromise covers it
    const auto explored = explore(cast, {paid}, 1, flaw);
    EXPECT_FALSE(explored.findings.empty()) << flaw;
    EXPECT_EQ(simulate(cast, exploration_seed, explored.failing, flaw).findings, explored.findings) << flaw;
  }
}

}  // namespace
}  // namespace simulation
