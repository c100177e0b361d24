#include "steps.hpp"

#include "quadrille/testing.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace @project@ {
namespace {

using namespace quadrille::testing;

// Runs the saga with outages, refusals, duplicates and reordered events. Give the story its resources and commands.
TEST(Saga, SurvivesEveryFault) {
  const auto story = []([[maybe_unused]] Choreography& system) {
  };
  explore_saga(story);
}

}  // namespace
}  // namespace @project@
