// A cycle that is meant to go on for ever, as framework/docs/reference/timers.md tells how to have one.
#include "quadrille/testing/choreography.hpp"
#include "reminder/v1/reminder.steps.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace reminder {
namespace {

struct Reminder {
  void apply(const google::protobuf::Message&) {}
};

class ReminderService final : public v1::steps::ReminderWith<Reminder> {
 public:
  v1::Asked begin(const v1::Ask&, quadrille::Step&, const Reminder&) override { return {}; }
  v1::Reminded remind(const v1::RemindCause&, quadrille::Step&, const Reminder&) override { return {}; }
  v1::DayPassed wait(const quadrille::v1::Timer&, quadrille::Step&, const Reminder&) override { return {}; }
  v1::WeekPassed tell(const quadrille::v1::Timer&, quadrille::Step&, const Reminder&) override { return {}; }
};

TEST(PerpetualCycle, IsNotTakenForOneThatRunsAway) {
  quadrille::testing::Choreography system;
  system.add<ReminderService>();
  v1::Ask ask;
  ask.set_id("1");
  const auto saga = system.when(ask);
  system.advance(std::chrono::hours(24) * 100 + std::chrono::minutes(1));
  EXPECT_EQ(std::ranges::count(system.said(saga), "reminder.Reminded"), 101);
}

}  // namespace
}  // namespace reminder
