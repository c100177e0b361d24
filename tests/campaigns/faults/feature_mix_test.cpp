// Random programs in which the features of contracts, steps, providers and operation meet.
#include "postgres/postgres_store.hpp"
#include "support/patterns/mix_run.hpp"
#include "support/patterns/mix_steps.hpp"
#include "support/temporary_database.hpp"
#include "unit/simulation/simulation.hpp"

#include <gmock/gmock.h>
#include <pqxx/pqxx>

#include <iostream>

namespace patterns {
namespace {

using simulation::number_from;
using Combination = std::set<Feature>;

/// The subsets of this size.
std::set<Combination> combinations_in(Combination features, std::size_t size) {
  if (size == 0) return {Combination()};
  std::set<Combination> found;
  while (!features.empty()) {
    const auto first = features.extract(features.begin()).value();
    for (auto rest : combinations_in(features, size - 1)) {
      rest.insert(first);
      found.insert(std::move(rest));
    }
  }
  return found;
}

class FeatureMix : public ::testing::Test {
 protected:
  FeatureMix() {
    pqxx::connection owner(database_.owner_url());
    pqxx::nontransaction(owner).exec(mix_schema);
  }

  MixResult run(const RandomMix& mix) try {
    // A connection draws random names for the statements that are new to it, so each run gets new connections.
    const auto store = quadrille::postgres::connect({.url = database_.service_url(), .application_name = "mix"});
    auto result = run_mix(mix, *store);
    std::string violations;
    for (const auto& violation : result.violations) violations += "\n- " + violation;
    if (!violations.empty()) ADD_FAILURE() << mix.outline() << violations;
    for (const auto& [order, features] : result.features) sagas_.insert(features);
    return result;
  } catch (const std::exception& error) {
    ADD_FAILURE() << mix.outline() << "\n- " << error.what();
    return {};
  }

  /// The combinations that have not occurred within one saga, and that `check` does not refuse.
  [[nodiscard]] std::string unreached(std::size_t size) const {
    Combination all;
    for (std::size_t i = 0; i < feature_names.size(); ++i) all.insert(static_cast<Feature>(i));
    std::string text;
    for (const auto& wanted : combinations_in(all, size)) {
      const auto needs_choreography = [](Feature one) {
        return one == Feature::shared || one == Feature::own_wait || one == Feature::reminder;
      };
      if (wanted.contains(Feature::orchestration) && std::ranges::any_of(wanted, needs_choreography)) continue;
      if (std::ranges::any_of(sagas_, [&](const auto& saga) { return std::ranges::includes(saga, wanted); })) continue;
      for (const auto feature : wanted)
        text += feature_names.at(static_cast<std::size_t>(feature)) +
                std::string(feature == *wanted.rbegin() ? "\n" : " + ");
    }
    return text;
  }

 private:
  quadrille::support::TemporaryDatabase database_;
  std::set<Combination> sagas_;
};

/// tests/campaigns/simulate sets the variables.
TEST_F(FeatureMix, IsRightForEveryPair) {
  if (const auto seed = number_from("QUADRILLE_MIX")) {
    const auto mix = draw_mix(static_cast<std::uint32_t>(*seed));
    const auto result = run(mix);
    std::cout << mix.contract() << result.refusal << result.diary;
    return;
  }
  const auto count = number_from("QUADRILLE_MIXES");
  const auto first = count ? number_from("QUADRILLE_FIRST").value_or(1) : 1;
  int refused = 0;
  // A change of the runtime changes the runs, so a few more seeds may be needed for the last pair.
  const auto needs_more = [&](std::uint64_t done) {
    return count ? done < *count : done < 48 || (done < 120 && !unreached(2).empty());
  };
  for (auto seed = first; needs_more(seed - first); ++seed)
    if (!run(draw_mix(static_cast<std::uint32_t>(seed))).refusal.empty()) ++refused;
  if (!count) {
    EXPECT_EQ(unreached(2), "");
    return;
  }
  const auto triples = unreached(3);
  std::cout << "check refused " << refused << " of " << *count << " contracts, and "
            << std::ranges::count(triples, '\n') << " triples were not reached\n"
            << triples;
}

TEST_F(FeatureMix, CheckRefusesAnOrchestratedSharedAggregateWithAHintThatWorks) {
  RandomMix mix{.seed = 1, .is_orchestrated = true, .has_timeout = true};
  mix.stations = {{.number = "1", .is_shared = true}, {.number = "2", .is_pivot = true}};
  EXPECT_THAT(run(mix).refusal, ::testing::HasSubstr("use one key through the saga"));
  mix.stations.front().is_shared = false;
  EXPECT_EQ(run(mix).refusal, "");
}

TEST_F(FeatureMix, CheckAcceptsAWaitInALoopAFanOutAndAJoin) {
  RandomMix mix{.seed = 1, .has_timeout = true};
  for (const auto shape : {Station::Shape::loop, Station::Shape::fan_out, Station::Shape::join}) {
    mix.stations = {{.number = "1", .shape = shape, .waits = true, .has_timer = true},
                    {.number = "2"},
                    {.number = "3", .is_pivot = true}};
    EXPECT_EQ(run(mix).refusal, "") << mix.outline();
  }
}

TEST_F(FeatureMix, IsRightForTheDesignsOfEarlierFindings) {
  using Keys = Station::Keys;
  using Shape = Station::Shape;
  const std::vector<RandomMix> designs{
      // Both calls of a withdrawal lose their answers, and then its result arrives.
      {.seed = 212,
       .has_timeout = true,
       .has_cancel = true,
       .has_gate = true,
       .bottleneck = "Complete",
       .stations =
           {{.number = "1", .shape = Shape::fan_out, .keys = Keys::at_most_once, .is_at_desk = true, .waits = true},
            {.number = "2", .is_pivot = true, .waits = true, .uses_sdk = true, .instances = 2}}},
      {.seed = 1002,
       .is_orchestrated = true,
       .has_timeout = true,
       .has_cancel = true,
       .stations = {{.number = "1", .uses_sdk = true, .instances = 2},
                    {.number = "2",
                     .shape = Shape::loop,
                     .keys = Keys::none,
                     .is_pivot = true,
                     .uses_sdk = true,
                     .instances = 2}}},
      {.seed = 1026,
       .is_orchestrated = true,
       .has_timeout = true,
       .has_cancel = true,
       .stations = {{.number = "1",
                     .shape = Shape::join,
                     .keys = Keys::at_most_once,
                     .waits = true,
                     .has_timer = true,
                     .is_limited = true},
                    {.number = "2",
                     .shape = Shape::loop,
                     .is_pivot = true,
                     .waits = true,
                     .is_limited = true,
                     .instances = 2}}},
      {.seed = 1038,
       .is_orchestrated = true,
       .has_timeout = true,
       .stations = {{.number = "1", .shape = Shape::fan_out, .keys = Keys::at_most_once, .instances = 2},
                    {.number = "2", .shape = Shape::loop, .is_pivot = true, .waits = true, .has_timer = true}}},
      {.seed = 2013,
       .is_orchestrated = true,
       .has_timeout = true,
       .stations = {{.number = "1", .shape = Shape::join, .keys = Keys::none, .instances = 2},
                    {.number = "2", .keys = Keys::at_most_once, .is_limited = true},
                    {.number = "3", .keys = Keys::at_most_once, .is_pivot = true, .waits = true, .instances = 2}}},
      // A timer's withdrawal meets a call that needs an operator, which a rerun must not take for the provider's error.
      {.seed = 91265,
       .has_timeout = true,
       .has_cancel = true,
       .stations = {{.number = "1", .keys = Keys::none, .waits = true, .uses_sdk = true, .is_limited = true},
                    {.number = "2",
                     .keys = Keys::none,
                     .is_pivot = true,
                     .is_shared = true,
                     .waits = true,
                     .has_timer = true,
                     .is_limited = true}}},
      // The orchestrator handles two replies in another order than the stream has them, and ignores the first.
      {.seed = 20270126,
       .is_orchestrated = true,
       .has_timeout = true,
       .bottleneck = "FinishCharge2",
       .stations =
           {{.number = "1", .keys = Keys::at_most_once, .waits = true, .instances = 2},
            {.number = "2", .shape = Shape::join, .waits = true, .has_timer = true},
            {.number = "3", .keys = Keys::none, .is_pivot = true, .waits = true, .uses_sdk = true, .instances = 2}}},
      // One event starts two steps. The second fails, which rolls back the first, and a cancellation then stops both.
      {.seed = 20270388,
       .has_timeout = true,
       .has_cancel = true,
       .has_second_tries = true,
       .batch = 2,
       .stations = {{.number = "1",
                     .shape = Shape::join,
                     .keys = Keys::none,
                     .is_at_desk = true,
                     .waits = true,
                     .has_timer = true,
                     .uses_sdk = true,
                     .is_limited = true,
                     .instances = 2},
                    {.number = "2",
                     .shape = Shape::join,
                     .keys = Keys::at_most_once,
                     .waits = true,
                     .has_timer = true,
                     .is_limited = true},
                    {.number = "3", .is_pivot = true, .waits = true, .uses_sdk = true}}},
      {.seed = 2058,
       .has_cancel = true,
       .stations = {{.number = "1",
                     .shape = Shape::loop,
                     .keys = Keys::at_most_once,
                     .is_at_desk = true,
                     .waits = true,
                     .has_timer = true,
                     .is_limited = true,
                     .instances = 2},
                    {.number = "2", .is_pivot = true, .is_shared = true, .waits = true, .instances = 2}}}};
  for (const auto& mix : designs) EXPECT_EQ(run(mix).refusal, "") << mix.outline();
}

// In each of these designs, the oracle for order fails if one rule of the runtime is taken out.

TEST_F(FeatureMix, ATimeoutWaitsForASuccessBehindAStepLimit) {
  const RandomMix mix{.seed = 2,
                      .has_timeout = true,
                      .bottleneck = "Complete",
                      .stations = {{.number = "1"}, {.number = "2", .is_pivot = true}}};
  EXPECT_EQ(run(mix).refusal, "");
}

TEST_F(FeatureMix, ATimerWaitsForAPaymentBehindAStepLimit) {
  const RandomMix mix{.seed = 7,
                      .bottleneck = "FinishCharge1",
                      .stations = {{.number = "1", .waits = true, .has_timer = true, .instances = 2},
                                   {.number = "2", .is_pivot = true}}};
  EXPECT_EQ(run(mix).refusal, "");
}

TEST_F(FeatureMix, ACancellationInTheSameStreamSupersedesACharge) {
  const RandomMix mix{.seed = 2,
                      .is_orchestrated = true,
                      .has_timeout = true,
                      .bottleneck = "Charge1",
                      .stations = {{.number = "1"}, {.number = "2", .is_pivot = true}}};
  EXPECT_EQ(run(mix).refusal, "");
}

TEST_F(FeatureMix, RepeatsARunExactly) {
  const auto diary = run(draw_mix(1)).diary;
  EXPECT_NE(diary, "");
  EXPECT_EQ(run(draw_mix(1)).diary, diary);
}

}  // namespace
}  // namespace patterns
