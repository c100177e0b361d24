// Recordings whose times, causes and positions disagree: the participants' clocks differ, and a broker delivers events
// again or in another order than they were recorded.
#include "replay/casefile/case_events.hpp"
#include "replay/timeline.hpp"
#include "support/test_seed.hpp"
#include "unit/rerun/stories.hpp"

#include <random>

namespace stories {
namespace {

using Random = std::mt19937_64;
constexpr int rounds = 4;

Case with_skewed_clocks(Case one, std::chrono::microseconds most, Random& random) {
  std::map<std::string, std::chrono::microseconds> skews;
  const auto skew_of = [&](const std::string& participant) {
    std::uniform_int_distribution<std::int64_t> draw(-most.count(), most.count());
    return skews.try_emplace(participant, draw(random)).first->second;
  };
  for (auto& event : *one.mutable_event())
    *event.mutable_recorded_at() =
        quadrille::to_timestamp(quadrille::to_time(event.recorded_at()) + skew_of(event.source()));
  for (auto& record : *one.mutable_header()->mutable_step_record())
    record.set_time_us(record.time_us() + skew_of(record.participant()).count());
  return one;
}

std::vector<quadrille::Event> shuffled_and_repeated(const Case& one, Random& random) {
  auto events = casefile::events_of(one);
  for (const auto& event : casefile::events_of(one))
    if (random() % 3 == 0) events.push_back(event);
  std::shuffle(events.begin(), events.end(), random);
  return events;
}

void expect_causes_and_versions_in_order(const std::vector<quadrille::replay::Entry>& entries, const Case& one) {
  std::set<std::string> to_come;
  for (const auto& event : one.event()) to_come.insert(event.id());
  std::map<quadrille::StreamName, std::uint64_t> versions;
  for (const auto& entry : entries) {
    const auto& event = entry.event;
    EXPECT_EQ(to_come.erase(event.id), 1U) << event.type << " is shown twice";
    EXPECT_FALSE(to_come.contains(event.causation_id)) << event.type << " is shown before its cause";
    EXPECT_GT(event.version, std::exchange(versions[event.stream], event.version)) << event.type;
  }
  EXPECT_TRUE(to_come.empty());
}

std::multiset<std::string> verdicts_of(const Report& report) {
  std::multiset<std::string> verdicts;
  for (const auto& run : report.run())
    verdicts.insert(run.step() + " " + run.key() + " " + std::string(casefile::name_of(run.verdict())));
  return verdicts;
}

TEST(DisorderedRecordings, TimelineFollowsCausesAndVersions) {
  Random random(quadrille::test_seed(1));
  for (const auto& story : all())
    for (int round = 0; round < rounds; ++round) {
      SCOPED_TRACE(story.name);
      auto events = shuffled_and_repeated(story.saga, random);
      for (auto& event : events) event.recorded_at = quadrille::TimePoint(std::chrono::seconds(random() % 4));
      expect_causes_and_versions_in_order(quadrille::replay::timeline(events), story.saga);
    }
}

TEST(DisorderedRecordings, UnchangedProgramGetsTheVerdictsOfTheOrderlyRecording) {
  Random random(quadrille::test_seed(1));
  for (const auto& story : all())
    for (const auto most : {3ms, 3'000ms})
      for (int round = 0; round < rounds; ++round) {
        auto one = with_skewed_clocks(story.saga, most, random);
        const auto entries = quadrille::replay::timeline(shuffled_and_repeated(one, random));
        one.clear_event();
        for (const auto& entry : entries) *one.add_event() = casefile::to_recorded(entry.event);
        for (const auto& participant : story.participants())
          EXPECT_EQ(verdicts_of(story.run(participant, one)), verdicts_of(story.run(participant, story.saga)))
              << story.name << ", " << participant << ", clocks up to " << most.count() << " ms off";
      }
}

}  // namespace
}  // namespace stories
