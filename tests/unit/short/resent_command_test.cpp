// An orchestrator resends its command to a step that retries by itself.
#include "payout.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace payout {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

struct Bank : steps::Bank {
  QuoteResult quote(const Due&, Step&) override {
    if (++quotes == 1) return NoRate{};
    return Quoted{};
  }
  RepeatResult repeat(const NoRate&, Step&) override { return Repeated{}; }
  Sent send(const Quoted&, Step&) override { return {}; }
  int quotes = 0;
};

TEST(ResentCommand, DoesNotForkALoopThatLeadsToThePivot) {
  Choreography system;
  const auto saga = system.add<steps::Claims>().add<Bank>().delay<Repeated>(90s).when(message<Claim>("id: '1'"));
  system.advance(10min);
  EXPECT_EQ(system.count<Sent>(), 1);
  system.expect_state(saga, SagaState::completed);
}

}  // namespace
}  // namespace payout
