// The items of a fan-out wait on one aggregate.
#include "party.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"

#include <gmock/gmock.h>

namespace party {
namespace {

struct Host : steps::Host {
  PlanResult plan(const PlanParty& party, Step&) override {
    std::vector<Listed> guests;
    for (const auto& guest : party.guests()) guests.emplace_back().set_guest(guest);
    return {Planned{}, guests};
  }
  Counted count(const Answers& answers, Step& step) override {
    step.give("expected", answers.expected_size());
    step.give("excused", answers.excused_size());
    return {};
  }
};

struct Guests : steps::Guests {
  ReadResult read(const Invited& invitation, Step&) override {
    if (invitation.guest() == "ada") return Replied{};
    return Ignored{};
  }
};

TEST(ItemTimers, AnAnswerCancelsOnlyTheTimerOfItsItem) {
  quadrille::testing::Choreography system;
  system.add<Host>().add<Guests>();
  const auto saga = system.when(quadrille::testing::message<PlanParty>("id: '1' guests: ['bob', 'ada', 'eve']"));
  system.advance(std::chrono::minutes(2));
  system.expect_state(saga, quadrille::testing::SagaState::completed);
  EXPECT_EQ(system.free("host", "expected"), 1);
  EXPECT_EQ(system.free("host", "excused"), 2);
}

}  // namespace
}  // namespace party
