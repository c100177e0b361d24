#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "quotes.steps.hpp"

#include <gtest/gtest.h>

namespace quotes {
namespace {

struct Desk : steps::Desk {
  Accepted accept(const Priced& /*price*/, Step& /*step*/) override { return {}; }
};

TEST(ExternalReply, RunsAStepWithoutAGuardOnceAndOnlyBeforeItsTimeout) {
  using namespace quadrille::testing;
  Choreography system;
  system.add<Desk>();
  const auto prompt = system.when(message<AskPrice>("id: 'prompt'"));
  const auto late = system.when(message<AskPrice>("id: 'late'"));
  system.when_published("rates.priced", R"({"id": "prompt"})");
  system.advance(std::chrono::minutes(2));
  system.when_published("rates.priced", R"({"id": "prompt"})");
  system.when_published("rates.priced", R"({"id": "late"})");
  EXPECT_EQ(system.count<Accepted>(), 1);
  system.expect_state(prompt, SagaState::completed);
  system.expect_state(late, SagaState::cancelled);
}

}  // namespace
}  // namespace quotes
