#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "seating.steps.hpp"

#include <gtest/gtest.h>

namespace seating {
namespace {

struct Hall : steps::Hall {
  Held hold(const HoldSeat&, Step& step) override {
    EXPECT_TRUE(step.hold("seat", 1));
    return {};
  }
  SellResult sell(const SellSeat&, Step& step) override {
    step.settle("seat");
    return Sold{};
  }
  Freed free(const FreeSeat&, Step& step) override {
    step.release("seat");
    return {};
  }
  Gone expire(const quadrille::v1::Timer&, Step& step) override {
    step.release("seat");
    return {};
  }
};

struct Risk : steps::Risk {
  Checked check(const CheckBuyer&, Step&) override { return {}; }
};

TEST(OrchestratedHold, ThatExpiresBeforeItsPivotCancelsTheSaga) {
  using namespace quadrille::testing;
  for (const int minutes : {5, 20, 90}) {
    Choreography system;
    system.add<steps::Sale>().add<Hall>().add<Risk>().resource("hall", "seat", 1).away("risk");
    const auto saga = system.when(message<Buy>("id: '1'"));
    system.advance(std::chrono::minutes(minutes)).back("risk").advance(std::chrono::minutes(1));
    system.expect_state(saga, minutes == 5 ? SagaState::completed : SagaState::cancelled);
    EXPECT_EQ(system.free("hall", "seat"), minutes == 5 ? 0 : 1);
  }
}

TEST(OrchestratedQuery, ThatKeepsFailingIsSupersededByItsTimeout) {
  using namespace quadrille::testing;
  struct Unreachable : steps::Risk {
    Checked check(const CheckBuyer&, Step&) override { throw quadrille::RetryAfter(std::chrono::minutes(7), "closed"); }
  };
  Choreography system;
  system.add<steps::Sale>().add<Hall>().add<Unreachable>().resource("hall", "seat", 1);
  const auto saga = system.when(message<Buy>("id: '1'"));
  system.advance(std::chrono::hours(3)).expect_state(saga, SagaState::cancelled);
  EXPECT_TRUE(system.stuck("risk").empty());
}

}  // namespace
}  // namespace seating
