#include "steps.hpp"

#include "quadrille/testing.hpp"
#include "quadrille/testing/database.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace @project@ {
namespace {

using namespace quadrille::testing;

// These tests run in memory. Once a participant such as desk uses SQL, begin each of its tests with
//   Database database("migrations/desk");
// Pass database.store() to the constructor of a Scenario. In a story, call system.tables("desk", database.store()).

// Runs the saga with outages, refusals, duplicates and reordered events. Give the story its resources and commands.
TEST(Saga, SurvivesEveryFault) {
  const auto story = [&]([[maybe_unused]] Choreography& system) {
  };
  explore_saga(story);
}

}  // namespace
}  // namespace @project@
