#include "unit/simulation/variation.hpp"

#include <memory>
#include <random>
#include <type_traits>

namespace simulation {

quadrille::testing::World::Settings settings_of(std::uint64_t seed) {
  quadrille::testing::World::Settings settings{.tuning = {.trial_runs = 0}};
  if (seed == 1) return settings;
  const auto random = std::make_shared<std::mt19937_64>(~seed);  // the schedule is drawn from the seed itself
  const auto vary = [&]<class Value>(Value& value, std::initializer_list<std::type_identity_t<Value>> others) {
    if ((*random)() % 4 == 0) value = std::data(others)[(*random)() % others.size()];
  };
  auto& tuning = settings.tuning;
  vary(settings.batch, {1, 2});
  vary(tuning.max_batch_keys, {1, 2});
  vary(tuning.max_batch_bytes, {1});
  vary(tuning.trial_runs, {1, 3});
  vary(tuning.quick, {std::chrono::milliseconds(0)});  // no run is quick
  vary(tuning.slow_by_chance, {0, 1});
  vary(tuning.free_contentions, {0, 1});
  vary(tuning.commits_before_blame, {0, 1});
  vary(tuning.runs_under_attempt, {0, 1});
  vary(tuning.max_held_log_lines, {0});
  settings.catches_up = seed % 2 == 1;
  if (seed % 4 == 3) tuning.backlog_after = {};
  if (seed % 4 == 0) tuning.trial_runs = 100;  // every step runs under an attempt
  tuning.finishes_in_time = [random, thirds = (*random)() % 4] { return (*random)() % 3 < thirds; };
  return settings;
}

}  // namespace simulation
