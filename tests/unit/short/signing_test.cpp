// A participant that starts its saga, waits as its pivot, and repeats a reminder.
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "signing.steps.hpp"

#include <gtest/gtest.h>

namespace signing {
namespace {

using quadrille::testing::Choreography;

struct Office : steps::Office {
  SignResult sign(const Drafted& /*paper*/, Step& /*step*/) override { return Sent{}; }
  Meaning read_sign(const Notice&, Reader& reader) override { return reader.succeeded(""); }
  FinishSignResult finish_sign(const Notice& /*notice*/, Step& /*step*/) override { return Signed{}; }
  PlanResult plan(const PlanCause& /*cause*/, Step& step) override {
    if (step.round().last) return Enough{};
    return Planned{};
  }
  Reminded remind(const quadrille::v1::Timer& /*timer*/, Step& /*step*/) override { return {}; }
};

void draft_and_wait(Choreography& system) {
  system.add<Office>();
  system.when(quadrille::testing::message<DraftPaper>("id: '1'"));
  system.advance(std::chrono::minutes(11));
}

TEST(Signing, TheTimeoutIsNotTakenForASecondAnswerOfThePivot) {
  EXPECT_NO_THROW(quadrille::testing::explore_saga(
      [](Choreography& system, quadrille::testing::FakeProvider&) { draft_and_wait(system); }, {.depth = 1}));
}

TEST(Signing, TheExitOfALoopDoesNotArmItsNextRound) {
  Choreography system;
  draft_and_wait(system);
  EXPECT_EQ(system.count<Reminded>(), 2);
  EXPECT_EQ(system.count<Closed>(), 1);
}

}  // namespace
}  // namespace signing
