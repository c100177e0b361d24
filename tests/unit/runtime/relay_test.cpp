// The relay's promises, seen from a broker that answers as a test wants.
#include "support/eventually.hpp"
#include "support/relay_bench.hpp"
#include "unit/runtime/virtual_time.hpp"

#include <gmock/gmock.h>

namespace quadrille {
namespace {

using std::chrono::seconds;
using namespace std::chrono_literals;

/// Reads the outbox, and notes what it is told.
struct NotingSource final : OutboxSource {
  explicit NotingSource(Store& its_store) : store(its_store) {}
  void on_more(std::function<void()> call) override { more = std::move(call); }
  std::vector<Outbox::Entry> take(std::size_t limit) override {
    told += " take";
    return store.begin()->outbox().oldest(limit);
  }
  void settle(std::span<const std::uint64_t> positions) override {
    for (const auto position : positions) told += " " + std::to_string(position);
  }
  void release() override { told += " release"; }
  std::optional<std::uint64_t> lag_bytes() override { return std::nullopt; }

  Store& store;
  std::function<void()> more;
  std::string told;
};

class RelayTest : protected VirtualTime, public RelayBench {
 protected:
  RelayTest() : RelayBench(virtual_clock_) {}

  void start(runtime::Relay::Settings settings = {}) {
    settings.drive = runtime::Drive::steps;
    leases_.step();
    relay_ = std::make_unique<runtime::Relay>(store_, noting_, broker_, leases_, clock_, log_, *this, settings);
  }
  void step() override { static_cast<void>(relay_->step()); }
  /// One round after this time: what the source is told, the entries that are left, and the pause.
  std::string round(std::chrono::milliseconds time = 0ms) {
    virtual_clock_.sleep(time);
    const auto pause = relay_->step().value_or(-1ms);
    return std::exchange(noting_.told, {}) + " left " + std::to_string(left()) + " wait " +
           std::to_string(pause.count());
  }
  void hand_over(const std::string& from, const std::string& to) {
    const std::vector<std::string> names{runtime::Relay::lease_name};
    const auto transaction = store_.begin();
    transaction->leases().give_back(names, from);
    EXPECT_EQ(transaction->leases().acquire(names, to, 60s).size(), 1U);
    transaction->commit();
  }

  runtime::LeaseKeeper leases_{
      store_, log_, "one", {runtime::Relay::lease_name}, seconds(60), nullptr, {}, runtime::Drive::steps, clock_};
  NotingSource noting_{store_};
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

TEST_F(RelayTest, LooksForWhatComesBeforeAnEventThatItIsHanded) {
  start({.slow_poll = seconds(1'000)});
  step();  // the first round reads the outbox anyway
  auto recorded = record("a", 3);
  recorded.erase(recorded.begin());  // another process has recorded it
  relay_->offer(std::move(recorded));
  ASSERT_TRUE(reaches([&] { return left() == 0; }));
  EXPECT_EQ(broker_.sent(), (std::vector<std::string>{"thing-a@1", "thing-a@2", "thing-a@3"}));
}

TEST_F(RelayTest, LooksRemovesAndPausesAsItsSettingsSay) {
  int beats = 0;
  start({.batch = 3, .slow_poll = 900ms, .until_removal = 30ms, .beat = [&] { ++beats; }});
  EXPECT_EQ(round(), " take left 0 wait 900");
  const auto first = record("a", 1);
  relay_->offer(first);
  EXPECT_EQ(round(100ms), " 1 left 1 wait 30");
  relay_->offer(first);
  relay_->offer(record("b", 1));
  EXPECT_EQ(round(29ms), " 2 left 2 wait 1");
  noting_.more();
  EXPECT_EQ(round(), " take 1 2 left 2 wait 1") << "they are settled again, but not sent";
  EXPECT_EQ(round(1ms), " left 0 wait 899");
  relay_->offer(record("c", 3));
  EXPECT_EQ(round(), " 3 4 5 left 0 wait 899") << "a full batch is removed at once";
  record("d", 4);
  EXPECT_EQ(round(898ms), " left 4 wait 1");
  EXPECT_EQ(round(1ms), " take 6 7 8 left 4 wait 0");
  EXPECT_EQ(round(), " take 9 left 1 wait 30");
  EXPECT_EQ(broker_.sent().size(), 9U);
  EXPECT_EQ(beats, 9);
  EXPECT_FALSE(store_.await_ring(0ms));
  relay_.reset();
  EXPECT_EQ(noting_.told, " release");
}

TEST_F(RelayTest, PausesLongerWhileTheBrokerOrTheStoreFails) {
  start({.backoff = {100ms, 400ms}});
  for (const bool is_store : {false, true, false}) {
    const auto key = new_uuid();
    relay_->offer(record(key, 1));
    broker_.answer = [](const Message&) { return Published::unknown; };
    if (is_store) store_.on_moment([](auto) { throw Error(Disposition::retry, "the database is away"); });
    for (const auto longest : {100ms, 200ms, 400ms, 400ms}) {
      const auto pause = relay_->step().value_or(0ms);
      EXPECT_THAT(pause, ::testing::AllOf(::testing::Ge(longest / 2), ::testing::Le(longest))) << is_store;
      virtual_clock_.sleep(pause);
    }
    broker_.answer = [](const Message&) { return Published::stored; };
    store_.on_moment(nullptr);
    EXPECT_THAT(round(), ::testing::EndsWith(" left 1 wait 20"));
    EXPECT_EQ(round(20ms), " left 0 wait 980");
  }
  EXPECT_EQ(stopped_because(), "");
}

TEST_F(RelayTest, ForgetsEverythingWithItsLeaseAndBeginsAgainWithALook) {
  bool rejects = true;
  broker_.answer = [&](const Message& message) {
    return rejects && message.headers.at("ce-subject") == "rejected" ? Published::rejected : Published::stored;
  };
  record("published", 1);
  record("rejected", 1);
  start({.slow_poll = 1h, .until_removal = 1h});
  step();
  relay_->offer(record("offered", 1));
  hand_over("one", "other");
  leases_.step();
  EXPECT_EQ(round(), " take 1 release left 3 wait 200");
  relay_->offer({});
  EXPECT_FALSE(store_.await_ring(0ms));
  relay_->offer(record("later", 1));
  EXPECT_TRUE(store_.await_ring(0ms)) << "for the relay of the other process";
  {
    const auto transaction = store_.begin();
    EXPECT_EQ(transaction->outbox().remove(std::vector<std::uint64_t>{1, 3}).size(), 2U);
    transaction->commit();
  }
  rejects = false;
  hand_over("other", "one");
  leases_.step();
  EXPECT_EQ(round(), " take 4 2 left 2 wait 3600000");
  EXPECT_EQ(broker_.sent(),
            (std::vector<std::string>{"thing-published@1", "thing-rejected@1", "thing-later@1", "thing-rejected@1"}));
}

TEST_F(RelayTest, RemovesNothingOnceItIsFenced) {
  record("a", 1);
  start();
  EXPECT_EQ(round(), " take 1 left 1 wait 20");
  hand_over("one", "other");
  EXPECT_EQ(round(20ms), " release left 1 wait 200");
  hand_over("other", "one");
  leases_.step();
  EXPECT_EQ(round(), " take 1 left 1 wait 20");
}

TEST_F(RelayTest, PublishesForTheLayoutThatItFollows) {
  start({.layout = {32, 1}});
  for (const std::uint32_t partitions : {32U, 256U}) {
    const auto key = "key-" + std::to_string(partitions);
    relay_->offer(record(key, 1));
    step();
    EXPECT_EQ(broker_.calls().back().at(0).subject,
              "evt." + std::to_string(lane_of(key, partitions)) + ".tester.thing.Happened");
    relay_->follow({256, 2});
  }
}

TEST_F(RelayTest, ItsThreadIsWokenByAnOfferItsSourceAndAnotherProcess) {
  leases_.step();
  runtime::Relay relay(store_, noting_, broker_, leases_, clock_, log_, *this, {.slow_poll = 1h, .until_removal = 0ms});
  for (int i = 0; i < 6; ++i) {
    auto recorded = record(std::to_string(i), 1);
    if (i % 3 == 0) relay.offer(std::move(recorded));
    if (i % 3 == 1) noting_.more();
    if (i % 3 == 2) store_.ring();
    ASSERT_TRUE(eventually([&] { return left() == 0; })) << i;
  }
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
