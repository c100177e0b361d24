// Recorded traffic of a participant that the clock has speak.
#include "replay/conform/conformance.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quadrille::conform {
namespace {

/// Somebody who reminds every day, and tells after a week.
class Reminders {
 public:
  /// `cause`: version of the event that led to it, or armed the timer; 0 for none.
  int say(const std::string& what, int cause) {
    Event event;
    event.id = std::to_string(++version_);
    event.type = "reminder.v1." + what;
    event.source = "reminder";
    event.saga_id = "s1";
    event.stream = {"reminder", "s1"};
    event.subject = "evt.3.reminder.reminder." + what;
    event.version = static_cast<std::uint64_t>(version_);
    event.causation_id = cause == 0 ? "" : std::to_string(cause);
    event.recorded_at = TimePoint(std::chrono::hours(version_));
    conformance_.take(event);
    return version_;
  }
  std::vector<std::string> codes() {
    std::vector<std::string> all;
    for (const auto& finding : conformance_.finish(TimePoint(std::chrono::hours(1000))).findings)
      if (finding.code != "QDR203") all.push_back(finding.code);
    return all;
  }

 private:
  const checker::Contracts contracts_{{root() / "tests/unit/services"}, {}};
  const checker::Graph graph_{contracts_.reading().model};
  const std::vector<checker::SagaView> sagas_ = checker::sagas(graph_);
  Conformance conformance_{graph_, sagas_, {}};
  int version_ = 0;
};

TEST(ConformTimers, CountsEachRoundOfAPerpetualCycleAnew) {
  Reminders reminders;
  int last = reminders.say("Asked", 0);
  for (int day = 0; day < 20; ++day) last = reminders.say("DayPassed", reminders.say("Reminded", last));
  EXPECT_THAT(reminders.codes(), ::testing::IsEmpty());
}

TEST(ConformTimers, AcceptsTimersThatOvertakeEachOther) {
  Reminders reminders;
  const int asked = reminders.say("Asked", 0);
  reminders.say("DayPassed", reminders.say("Reminded", asked));
  reminders.say("WeekPassed", asked);
  EXPECT_THAT(reminders.codes(), ::testing::IsEmpty());
}

}  // namespace
}  // namespace quadrille::conform
