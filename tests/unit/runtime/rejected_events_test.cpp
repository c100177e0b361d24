// The relay beside a broker that rejects some events, and at its stop.
#include "runtime/exports/exporter.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "support/happened.hpp"
#include "support/scripted_broker.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

class Relaying : public EngineBench {
 protected:
  Relaying() {
    broker_.answer = [this](const Message& message) {
      const auto key = message.headers.at("ce-subject");
      if (message.subject.find("supervision") == std::string::npos)
        sent_ += " " + key + message.headers.at("ce-version") + "@" + std::to_string(clock_.elapsed() / 1s);
      return rejected_.contains(key) ? Published::rejected : Published::stored;
    };
  }
  runtime::Relay& start(runtime::Relay::Settings settings = {}) {
    settings.drive = runtime::Drive::steps;
    settings.until_removal = 0ms;
    relay_ = std::make_unique<runtime::Relay>(store_, source_, broker_, leases_, clock_, log_, *this, settings);
    return *relay_;
  }
  /// One event for each key.
  std::vector<Outbox::Entry> record(const Texts& keys, std::size_t bytes = 0) {
    const auto transaction = memory_.begin();
    for (const auto& key : keys) {
      auto event = support::happened(key, ++versions_[key]);
      event.payload.resize(bytes);
      transaction->events().append({std::move(event)});
    }
    return transaction->commit();
  }
  /// What is sent within so many seconds, each as `KEY VERSION @ SECOND`. The relay goes on while it asks for no pause.
  std::string sent_within(int seconds) {
    for (int second = 0; second < seconds; ++second, pass(1s))
      for (int round = 0; round < 50 && relay_->step() == 0ms;) ++round;
    return std::exchange(sent_, {});
  }

  std::set<std::string> rejected_;
  std::string sent_;
  std::map<std::string, std::uint64_t> versions_;
  support::ScriptedBroker broker_;
  runtime::PollingSource source_{store_};
  runtime::Exporter exporter_{*part_, store_, broker_, clock_, log_};
  std::unique_ptr<runtime::Relay> relay_;
};

TEST_F(Relaying, ARejectedEventHoldsUpOnlyItsStreamAndIsTriedAgainAfterTenSeconds) {
  rejected_ = {"a"};
  record({"a", "a", "b", "b"});
  start();
  EXPECT_EQ(sent_within(5), " a1@0 b1@0 b2@0");
  record({"b"});
  EXPECT_EQ(sent_within(10), " b3@5 a1@11");
  rejected_.clear();
  EXPECT_EQ(sent_within(10), " a1@22 a2@22");
  EXPECT_EQ(memory_.unpublished(), 0U);
}

TEST_F(Relaying, PagesOfRejectedEventsHideNoLaterOneAndAreRetriedInTurn) {
  rejected_ = {"a", "b", "c", "d", "e"};
  record({"a", "b", "c", "d", "e", "f"});
  start({.batch = 2});
  EXPECT_EQ(sent_within(1), " a1@0 b1@0 c1@0 d1@0 e1@0 f1@0");
  EXPECT_EQ(sent_within(20), " a1@11 b1@11 c1@13 d1@13 e1@15");
}

TEST_F(Relaying, ARejectedEventMakesItsSagaStuckOnceUntilItIsPublished) {
  rejected_ = {"a"};
  record({"a"});
  start({.exporter = &exporter_});
  EXPECT_EQ(sent_within(15), " a1@0 a1@11");
  EXPECT_EQ(logged("the stream of evt.1.tester.thing.Happened rejects the message: ; change the stream's limits"), 1);
  start({.exporter = &exporter_});
  EXPECT_EQ(sent_within(1), " a1@15");
  EXPECT_EQ(recorded(), (Texts{"Happened", "StepStuck"}));
  rejected_.clear();
  sent_within(15);
  EXPECT_EQ(recorded(), (Texts{"Happened", "StepStuck", "StepResumed"}));
  EXPECT_EQ(memory_.begin()->pending().list(runtime::export_queue("kiosk"), {}, 9).size(), 0U);
}

TEST_F(Relaying, ReportsAHundredRejectionsAtMostAndNoneOfAReport) {
  const auto reports = [this] { return std::ranges::count(recorded(), "StepStuck"); };
  exporter_.report_rejected(support::happened("first", 1));
  exporter_.report_rejected(memory_.begin()->outbox().oldest(1).at(0).event);
  EXPECT_EQ(reports(), 1);
  for (int key = 0; key < 100; ++key) exporter_.report_rejected(support::happened(std::to_string(key), 1));
  EXPECT_EQ(reports(), 100);
  EXPECT_TRUE(exporter_.publish_due());
  for (const int seconds : {9, 1}) {
    pass(std::chrono::seconds(seconds));
    exporter_.report_rejected(support::happened("late", 1));
    EXPECT_EQ(reports(), seconds == 9 ? 100 : 101);
  }
}

TEST_F(Relaying, WhatIsTooMuchForItsMemoryIsReadFromTheOutbox) {
  auto& relay = start({.slow_poll = 1h});
  sent_within(1);
  record({"a"});
  relay.offer(record({"b"}));
  EXPECT_EQ(sent_within(1), " b1@1");
  relay.offer(record({"c"}, (8U << 20U) + 1));
  EXPECT_EQ(sent_within(1), " a1@2 c1@2");
  record({"d"});
  relay.offer(std::vector(5'001, record({"e"}).at(0)));
  EXPECT_EQ(sent_within(1), " d1@3 e1@3");
}

TEST_F(Relaying, AStopPublishesAllPagesAndWaitsForABrokerThatIsAway) {
  record({"a", "b", "c", "d", "e"});
  auto& relay = start({.batch = 2});
  EXPECT_FALSE(relay.drain(0ms));
  int lost = 0;
  broker_.answer = [&](const Message&) { return ++lost <= 2 ? Published::unknown : Published::stored; };
  EXPECT_TRUE(relay.drain(1min));
  EXPECT_EQ(broker_.sent().size(), 7U);
  EXPECT_EQ(memory_.unpublished(), 0U);
}

TEST_F(Relaying, AStopLeavesTheOutboxToTheNextOwnerOfTheLease) {
  record({"a"});
  commit([](Transaction& other) {
    other.leases().give_back(Texts{"relay"}, "me");
    EXPECT_EQ(other.leases().acquire(Texts{"relay"}, "other", 1h).size(), 1U);
  });
  EXPECT_FALSE(start().drain(1h));
  EXPECT_EQ(std::exchange(sent_, {}), " a1@0");
  leases_.step();
  EXPECT_FALSE(start().drain(1h));
  EXPECT_EQ(sent_, "");
}

}  // namespace
}  // namespace quadrille::scripted
