// Sagas that are read from parts of a long stream.
#include "replay/cases/stream_windows.hpp"

#include "adapters/jetstream/stream_bench.hpp"
#include "core/envelope.hpp"
#include "replay/cases/saga_finder.hpp"
#include "support/happened.hpp"

namespace quadrille::jetstream {
namespace {

class StreamWindows : public StreamBench {
 protected:
  /// The saga has the messages with these sequences, which are also their versions.
  void fill(std::uint64_t last, const std::set<std::uint64_t>& of_saga) {
    create("EVT", {{"subjects", {"evt.>"}}, {"storage", "memory"}});
    std::vector<Message> messages;
    for (std::uint64_t sequence = 1; sequence <= last; ++sequence) {
      auto event = support::happened("a", sequence);
      if (!of_saga.contains(sequence)) event.saga_id = "another";
      messages.push_back(to_message(event));
      if (messages.size() < 200 && sequence < last) continue;
      ASSERT_THAT(broker_->publish(std::exchange(messages, {})), ::testing::Each(Published::stored));
    }
    source_.nats.url = server_.url();
  }

  traffic::Source source_;
};

std::vector<std::uint64_t> versions_of(const std::vector<Event>& events) {
  std::vector<std::uint64_t> versions;
  versions.reserve(events.size());
  for (const auto& event : events) versions.push_back(event.version);
  return versions;
}

TEST_F(StreamWindows, BeginAtASequenceOrShortlyBeforeATimeAndHave2000Messages) {
  using ::testing::ElementsAre;
  fill(2'600, {2, 2'001, 2'002, 2'400, 2'600});
  const auto read = [&](const std::set<std::uint64_t>& sequences, const std::vector<Event>& stored = {}) {
    return cases::read_stream_windows(source_, "saga", sequences, stored);
  };
  EXPECT_THAT(versions_of(read({2, 2'001})), ElementsAre(2, 2'001));
  EXPECT_THAT(versions_of(read({2'601})), ElementsAre());
  EXPECT_THAT(versions_of(read({2'600})), ElementsAre(2'600));
  auto stored = read({2'400});
  ASSERT_THAT(versions_of(stored), ElementsAre(2'400, 2'600));
  for (auto& event : stored) event.recorded_at = event.published_at;
  EXPECT_THAT(versions_of(read({}, stored)), ElementsAre(2'400, 2'600));

  EXPECT_EQ(traffic::expected(source_), 2'600U);
  EXPECT_FALSE(traffic::has_lost_events(source_));
  api("STREAM.PURGE.EVT", {{"seq", 2'401}});
  EXPECT_EQ(traffic::expected(source_), 200U);
  EXPECT_TRUE(traffic::has_lost_events(source_));
  EXPECT_THAT(versions_of(read({2'400, 2'401})), ElementsAre(2'600));
  source_.first_sequence = 2'600;
  EXPECT_EQ(traffic::expected(source_), 1U);
  EXPECT_THAT(versions_of(cases::SagaFinder(source_).saga("saga")), ElementsAre(2'600));
}

}  // namespace
}  // namespace quadrille::jetstream
