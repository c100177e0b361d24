// How the relay's thread wakes, rests and stops.
#include "support/eventually.hpp"
#include "support/relay_bench.hpp"

namespace quadrille {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class RelayThread : public RelayBench {
 protected:
  /// An instance with the right to relay, if it can get it.
  struct Instance {
    Instance(RelayThread& test, const std::string& owner, milliseconds slow_poll = milliseconds(10),
             Backoff backoff = {milliseconds(5), milliseconds(20)})
        : leases(test.store_, test.log_, owner, {runtime::Relay::lease_name}, seconds(60)),
          relay(test.store_, test.source_, test.broker_, leases, test.clock_, test.log_, test,
                {.slow_poll = slow_poll, .backoff = backoff}) {}
    runtime::LeaseKeeper leases;
    runtime::Relay relay;
  };
};

TEST_F(RelayThread, PublishesWhatItIsHandedWithoutLookingForIt) {
  Instance instance(*this, "one", seconds(1'000));
  ASSERT_TRUE(eventually([&] { return instance.leases.held(runtime::Relay::lease_name).has_value(); }));
  instance.relay.offer(record("a", 3));
  ASSERT_TRUE(eventually([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(), (std::vector<std::string>{"thing-a@1", "thing-a@2", "thing-a@3"}));
}

TEST_F(RelayThread, SendsWhatCommitsWhileTheBrokerDoesNotTakeAnother) {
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

TEST_F(RelayThread, GoesOnAfterAnUnexpectedException) {
  std::atomic<int> publications = 0;
  broker_.answer = [&](const Message&) {
    if (publications++ == 0) throw std::bad_alloc();
    return Published::stored;
  };
  record("a", 2);
  const Instance instance(*this, "one");
  EXPECT_TRUE(eventually([&] { return left() == 0; }));
  EXPECT_GE(publications, 3);
}

TEST_F(RelayThread, LeavesTheWorkToTheOneWithTheLeaseAndTakesOverWhenItGoes) {
  auto first = std::make_unique<Instance>(*this, "one");
  ASSERT_TRUE(eventually([&] { return first->leases.held(runtime::Relay::lease_name).has_value(); }));
  const auto epoch = first->leases.held(runtime::Relay::lease_name)->epoch;
  first.reset();  // gives it back
  Instance second(*this, "two");
  second.relay.offer(record("a", 1));
  ASSERT_TRUE(eventually([&] { return left() == 0; }));
  EXPECT_GT(second.leases.held(runtime::Relay::lease_name)->epoch, epoch);
}

TEST_F(RelayThread, RestsWhileAnotherHasTheLeaseThoughItWasRung) {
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

TEST_F(RelayThread, ThatWasFencedRemovesNothing) {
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
