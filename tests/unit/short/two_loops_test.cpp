#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "two_loops.steps.hpp"

#include <gtest/gtest.h>

namespace two_loops {
namespace {

struct School : steps::School {
  TheoryResult theory(const TheoryDue&, Step& step) override {
    if (passes(step)) return TheoryPassed{};
    return TheoryFailed{};
  }
  DriveResult drive(const DriveDue&, Step& step) override {
    if (passes(step)) return Driven{};
    return DriveFailed{};
  }
  RepeatTheoryResult repeat_theory(const TheoryFailed&, Step&) override { return TheoryRepeated{}; }
  RepeatDriveResult repeat_drive(const DriveFailed&, Step&) override { return DriveRepeated{}; }
  static bool passes(const Step& step) { return step.round().number == 2; }
};

TEST(TwoLoops, EachCountsItsRoundsFromOne) {
  quadrille::testing::Choreography system;
  system.add<School>().when(quadrille::testing::message<Apply>("id: '1'"));
  EXPECT_EQ(system.count<TheoryFailed>(), 1);
  EXPECT_EQ(system.count<DriveFailed>(), 1);
  EXPECT_EQ(system.count<Driven>(), 1);
}

}  // namespace
}  // namespace two_loops
