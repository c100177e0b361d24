// The relay's promises, seen from a broker that answers as a test wants.
#include "support/relay_bench.hpp"
#include "unit/runtime/virtual_time.hpp"

namespace quadrille {
namespace {

using std::chrono::seconds;

class RelayTest : protected VirtualTime, public RelayBench {
 protected:
  RelayTest() : RelayBench(virtual_clock_) {}

  void start(runtime::Relay::Settings settings = {}) {
    settings.drive = runtime::Drive::steps;
    leases_.step();
    relay_ = std::make_unique<runtime::Relay>(store_, source_, broker_, leases_, clock_, log_, *this, settings);
  }
  void step() override { static_cast<void>(relay_->step()); }

  runtime::LeaseKeeper leases_{
      store_, log_, "one", {runtime::Relay::lease_name}, seconds(60), nullptr, {}, runtime::Drive::steps, clock_};
  std::unique_ptr<runtime::Relay> relay_;
};

TEST_F(RelayTest, SendsOneEventOfAStreamAtATimeInOrderAndStreamsTogether) {
  record("a", 3);
  record("b", 2);
  start();
  ASSERT_TRUE(reaches([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(),
            (std::vector<std::string>{"thing-a@1", "thing-b@1", "thing-a@2", "thing-b@2", "thing-a@3"}));
  for (const auto& call : broker_.calls()) {
    std::set<std::string> streams;
    for (const auto& message : call)
      EXPECT_TRUE(streams.insert(message.headers.at("ce-stream")).second) << "two of one stream in flight";
  }
}

TEST_F(RelayTest, SendsNothingNewerOfAStreamBeforeTheOlderIsStored) {
  std::atomic<int> refusals{3};
  broker_.answer = [&](const Message& message) {
    return message.headers.at("ce-version") == "1" && refusals-- > 0 ? Published::unknown : Published::stored;
  };
  record("a", 2);
  start();
  ASSERT_TRUE(reaches([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(),
            (std::vector<std::string>{"thing-a@1", "thing-a@1", "thing-a@1", "thing-a@1", "thing-a@2"}));
}

TEST_F(RelayTest, DoesNotRemoveBeforeEveryLookAtItsSource) {
  start({.until_removal = seconds(60)});
  relay_->offer(record("a", 1));
  ASSERT_TRUE(relay_->step()) << "the first round looks";
  EXPECT_EQ(broker_.sent(), std::vector<std::string>{"thing-a@1"});
  EXPECT_EQ(left(), 1U) << "what commits meanwhile would wait for the removal";
}

TEST_F(RelayTest, LooksForWhatComesBeforeAnEventThatItIsHanded) {
  start({.slow_poll = seconds(1'000)});
  step();  // the first round reads the outbox anyway
  auto recorded = record("a", 3);
  recorded.erase(recorded.begin());  // another process has recorded it
  relay_->offer(std::move(recorded));
  ASSERT_TRUE(reaches([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(), (std::vector<std::string>{"thing-a@1", "thing-a@2", "thing-a@3"}));
}

TEST_F(RelayTest, RemovesOnlyWhatIsStored) {
  broker_.answer = [](const Message& message) {
    return message.headers.at("ce-stream") == "thing-a" ? Published::unknown : Published::stored;
  };
  record("a", 1);
  record("b", 1);
  start();
  ASSERT_TRUE(reaches([&] { return left() == 1; }));
  EXPECT_EQ(store_.begin()->outbox().oldest(1).front().event.stream.key, "a");
}

TEST_F(RelayTest, StopsTheProcessWhenTheBrokerForbidsASubject) {
  broker_.answer = [](const Message&) { return Published::refused; };
  record("a", 1);
  start();
  ASSERT_TRUE(reaches([&] { return !stopped_because().empty(); }));
  EXPECT_NE(stopped_because().find("forbids participant tester to publish evt.1.tester.thing.Happened"),
            std::string::npos)
      << stopped_because();
  EXPECT_EQ(left(), 1U);
}

}  // namespace
}  // namespace quadrille
