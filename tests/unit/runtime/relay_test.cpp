// The relay's promises, seen from a broker that answers as a test wants.
#include "runtime/outbox/relay.hpp"

#include "memory/memory_store.hpp"
#include "quadrille/error.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "support/eventually.hpp"
#include "support/happened.hpp"
#include "support/scripted_broker.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <set>

namespace quadrille {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class RelayTest : public ::testing::Test, public runtime::Stopper {
 protected:
  void stop_because(const std::string& reason) override {
    const std::scoped_lock lock(mutex_);
    reason_ = reason;
  }
  std::string stopped_because() {
    const std::scoped_lock lock(mutex_);
    return reason_;
  }

  std::vector<Outbox::Entry> record(const std::string& key, std::uint64_t count) {
    std::vector<Event> events;
    for (std::uint64_t version = 1; version <= count; ++version) events.push_back(support::happened(key, version));
    const auto transaction = store_.begin();
    transaction->events().append(events);
    return transaction->commit();
  }
  std::size_t left() { return store_.begin()->outbox().oldest(1'000).size(); }

  /// An instance with the right to relay, if it can get it.
  struct Instance {
    Instance(RelayTest& test, const std::string& owner, milliseconds slow_poll = milliseconds(10),
             Backoff backoff = {milliseconds(5), milliseconds(20)})
        : leases(test.store_, test.log_, owner, {runtime::Relay::lease_name}, seconds(60)),
          relay(test.store_, test.source_, test.broker_, leases, test.clock_, test.log_, test,
                {.slow_poll = slow_poll, .backoff = backoff}) {}
    runtime::LeaseKeeper leases;
    runtime::Relay relay;
  };

  SystemClock clock_;
  memory::MemoryStore store_{clock_};
  runtime::PollingSource source_{store_};
  support::ScriptedBroker broker_;
  telemetry::Log log_{"tester", telemetry::Level::error, telemetry::Format::text};

 private:
  std::mutex mutex_;
  std::string reason_;
};

TEST_F(RelayTest, SendsOneEventOfAStreamAtATimeInOrderAndStreamsTogether) {
  record("a", 3);
  record("b", 2);
  Instance instance(*this, "one");
  ASSERT_TRUE(eventually([&] { return left() == 0; }));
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
  Instance instance(*this, "one");
  ASSERT_TRUE(eventually([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(),
            (std::vector<std::string>{"thing-a@1", "thing-a@1", "thing-a@1", "thing-a@1", "thing-a@2"}));
}

TEST_F(RelayTest, PublishesWhatItIsHandedWithoutLookingForIt) {
  Instance instance(*this, "one", seconds(1'000));
  ASSERT_TRUE(eventually([&] { return instance.leases.held(runtime::Relay::lease_name).has_value(); }));
  instance.relay.offer(record("a", 3));
  ASSERT_TRUE(eventually([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(), (std::vector<std::string>{"thing-a@1", "thing-a@2", "thing-a@3"}));
}

TEST_F(RelayTest, DoesNotRemoveBeforeEveryLookAtItsSource) {
  const runtime::LeaseKeeper leases(store_, log_, "one", {runtime::Relay::lease_name}, seconds(60));
  ASSERT_TRUE(eventually([&] { return leases.held(runtime::Relay::lease_name).has_value(); }));
  runtime::Relay relay(store_, source_, broker_, leases, clock_, log_, *this,
                       {.until_removal = seconds(60), .drive = runtime::Drive::steps});
  relay.offer(record("a", 1));
  ASSERT_TRUE(relay.step()) << "the first round looks";
  EXPECT_EQ(broker_.sent(), std::vector<std::string>{"thing-a@1"});
  EXPECT_EQ(left(), 1U) << "what commits meanwhile would wait for the removal";
}

TEST_F(RelayTest, LooksForWhatComesBeforeAnEventThatItIsHanded) {
  Instance instance(*this, "one", seconds(1'000));
  ASSERT_TRUE(eventually([&] { return instance.leases.held(runtime::Relay::lease_name).has_value(); }));
  auto recorded = record("a", 3);
  recorded.erase(recorded.begin());  // another process has recorded it
  instance.relay.offer(std::move(recorded));
  ASSERT_TRUE(eventually([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(), (std::vector<std::string>{"thing-a@1", "thing-a@2", "thing-a@3"}));
}

TEST_F(RelayTest, RemovesOnlyWhatIsStored) {
  broker_.answer = [](const Message& message) {
    return message.headers.at("ce-stream") == "thing-a" ? Published::unknown : Published::stored;
  };
  record("a", 1);
  record("b", 1);
  Instance instance(*this, "one");
  ASSERT_TRUE(eventually([&] { return left() == 1; }));
  EXPECT_EQ(store_.begin()->outbox().oldest(1).front().event.stream.key, "a");
}

TEST_F(RelayTest, SendsWhatCommitsWhileTheBrokerDoesNotTakeAnother) {
  broker_.answer = [](const Message& message) {
    return message.headers.at("ce-stream") == "thing-a" ? Published::unknown : Published::stored;
  };
  record("a", 1);
  const auto long_after = std::chrono::hours(1);
  Instance instance(*this, "one", milliseconds(10), {long_after, long_after});
  ASSERT_TRUE(eventually([&] { return !broker_.sent().empty(); }));
  instance.relay.offer(record("b", 1));
  EXPECT_TRUE(eventually([&] { return broker_.sent().back() == "thing-b@1" && left() == 1; }));
}

TEST_F(RelayTest, StopsTheProcessWhenTheBrokerForbidsASubject) {
  broker_.answer = [](const Message&) { return Published::refused; };
  record("a", 1);
  Instance instance(*this, "one");
  ASSERT_TRUE(eventually([&] { return !stopped_because().empty(); }));
  EXPECT_NE(stopped_because().find("forbids participant tester to publish evt.1.tester.thing.Happened"),
            std::string::npos)
      << stopped_because();
  EXPECT_EQ(left(), 1U);
}

TEST_F(RelayTest, LeavesTheWorkToTheOneWithTheLeaseAndTakesOverWhenItGoes) {
  auto first = std::make_unique<Instance>(*this, "one");
  ASSERT_TRUE(eventually([&] { return first->leases.held(runtime::Relay::lease_name).has_value(); }));
  const auto epoch = first->leases.held(runtime::Relay::lease_name)->epoch;
  first.reset();  // gives it back
  Instance second(*this, "two");
  second.relay.offer(record("a", 1));
  ASSERT_TRUE(eventually([&] { return left() == 0; }));
  EXPECT_GT(second.leases.held(runtime::Relay::lease_name)->epoch, epoch);
}

TEST_F(RelayTest, RestsWhileAnotherHasTheLeaseThoughItWasRung) {
  /// Rings whenever it is told to.
  class Source final : public OutboxSource {
   public:
    void on_more(std::function<void()> more) override { ring = std::move(more); }
    [[nodiscard]] std::vector<Outbox::Entry> take(std::size_t) override { return {}; }
    void settle(std::span<const std::uint64_t>) override {}
    void release() override {}
    [[nodiscard]] std::optional<std::uint64_t> lag_bytes() override { return std::nullopt; }
    std::function<void()> ring;
  } source;
  const runtime::LeaseKeeper others(store_, log_, "one", {runtime::Relay::lease_name}, seconds(60));
  ASSERT_TRUE(eventually([&] { return others.held(runtime::Relay::lease_name).has_value(); }));
  const runtime::LeaseKeeper leases(store_, log_, "two", {runtime::Relay::lease_name}, seconds(60));
  std::atomic<int> rounds = 0;
  const auto begin = std::chrono::steady_clock::now();
  const runtime::Relay relay(store_, source, broker_, leases, clock_, log_, *this,
                             {.slow_poll = milliseconds(10), .beat = [&] { ++rounds; }});
  source.ring();
  ASSERT_TRUE(eventually([&] { return rounds >= 20; }));
  EXPECT_GE(std::chrono::steady_clock::now() - begin, milliseconds(100)) << "it never waited";
}

TEST_F(RelayTest, ThatWasFencedRemovesNothing) {
  broker_.answer = [&](const Message&) {
    // While it waits for the answer, its lease runs out and another takes it.
    const std::string name = runtime::Relay::lease_name;
    const auto transaction = store_.begin();
    transaction->leases().release("one");
    static_cast<void>(transaction->leases().acquire(std::span(&name, 1), "two", seconds(60)));
    transaction->commit();
    return Published::stored;
  };
  record("a", 1);
  Instance instance(*this, "one");
  ASSERT_TRUE(eventually([&] { return !broker_.sent().empty(); }));
  EXPECT_FALSE(instance.relay.drain(milliseconds(200)));
  EXPECT_EQ(left(), 1U) << "the new owner publishes it again; the broker and the inbox drop the duplicate";
}

}  // namespace
}  // namespace quadrille
