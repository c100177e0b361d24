// Effectively once, in order, isolated: the whole runtime on ports in memory with faults.
#include "contract/topology.hpp"
#include "personal_field.hpp"
#include "unit/runtime/stepped_bench.hpp"

#include <stdexcept>

namespace quadrille {
namespace {

class Delivering : public SteppedBench {};

TEST_F(Delivering, OneMessageThreeTimesHasOneEffect) {
  start();
  const auto order = placed("a");
  publish(order);
  ASSERT_TRUE(reaches([&] { return recorded("a") == Names{"PaymentAuthorized"}; }));
  for (int i = 0; i < 2; ++i) broker_.repeat_all(consumer_name("payment", "order", lane_of("a")));
  publish(placed("b"));  // behind the repetitions, in whatever lane: once it is through, so are they
  broker_.repeat_all(consumer_name("payment", "order", lane_of("a")));
  ASSERT_TRUE(reaches([&] { return recorded("b") == Names{"PaymentAuthorized"}; }));
  stop();
  EXPECT_EQ(payment_.calls, 2);
  EXPECT_EQ(recorded("a"), Names{"PaymentAuthorized"});
}

TEST_F(Delivering, WhatAConsumerDoesNotAskForIsPassedOver) {
  start();
  publish(placed("a"));
  ASSERT_TRUE(reaches([&] { return recorded("a") == Names{"PaymentAuthorized"}; }));
  auto foreign = placed("b");
  foreign.type = "shop.shipping.v1.NobodyHereKnows";
  foreign.subject = event_subject("b", "shipping", "shipment", "NobodyHereKnows");
  foreign.stream = {"shipment", "b"};
  publish(foreign);
  broker_.misdeliver(consumer_name("payment", "order", lane_of("a")));
  publish(confirmed("a", 2));  // behind it in the same lane
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 2; }));
  EXPECT_FALSE(store_.begin()->pending().find_waiting("payment", foreign.id)) << "not parked for somebody to look at";
  EXPECT_EQ(applied({"shipment", "b"}), 0U) << "nor claimed: another version of payment may want to hear it";
}

TEST_F(Delivering, AnOldVersionAfterANewerOneChangesNothing) {
  start();
  publish(placed("a", 1));
  publish(confirmed("a", 2));
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 2; }));
  auto stale = placed("a", 1);  // another id, so the inbox does not know it: only its version gives it away
  publish(stale);
  publish(confirmed("a", 3));
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 3; }));
  EXPECT_EQ(payment_.calls, 1);
  EXPECT_EQ(recorded("a"), Names{"PaymentAuthorized"});
}

TEST_F(Delivering, ANewerVersionWaitsForTheOneBeforeIt) {
  start();
  publish(placed("a", 1));
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 1; }));
  publish(confirmed("a", 3));
  ASSERT_TRUE(reaches([&] { return waits({"order", "a"}); }));
  EXPECT_EQ(applied({"order", "a"}), 1U);
  publish(confirmed("a", 2));
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 3; }));
  EXPECT_FALSE(waits({"order", "a"}));
}

TEST_F(Delivering, WhatWaitedBehindAYoungerOneWaitsForItsOlderOneAsLong) {
  start();
  publish(placed("a", 1));
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 1; }));
  publish(confirmed("a", 4));
  ASSERT_TRUE(reaches([&] { return waits({"order", "a"}); }));
  const auto third = confirmed("a", 3);
  publish(third);
  ASSERT_TRUE(reaches([&] {
    const auto waiting = store_.begin()->pending().find_waiting("payment", third.id);
    return waiting && waiting->state == Waiting::gap;
  }));
  publish(confirmed("a", 2));
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 4; }));
}

TEST_F(Delivering, AStepThatThrowsIsTriedAgainAndTheRestOfItsBatchGoesOn) {
  payment_.before = [tries = std::make_shared<std::atomic<int>>(0)](const std::string& key) {
    if (key == "bad" && ++*tries < 3) throw std::runtime_error("the moon is wrong");
  };
  start();
  publish(placed("bad"));
  for (int i = 0; i < 20; ++i) publish(placed("good-" + std::to_string(i)));
  for (int i = 0; i < 20; ++i)
    ASSERT_TRUE(reaches([&] { return recorded("good-" + std::to_string(i)) == Names{"PaymentAuthorized"}; }));
  ASSERT_TRUE(reaches([&] { return recorded("bad") == Names{"PaymentAuthorized"}; }));
  EXPECT_EQ(attempt_of("bad"), 3U);
  EXPECT_EQ(attempt_of("good-7"), 1U);
}

TEST_F(Delivering, ADeadlockIsNobodysFaultAndTheSameRunsAgain) {
  payment_.before = [tries = std::make_shared<std::atomic<int>>(0)](const std::string&) {
    if (++*tries < 3) throw Contention("deadlock detected");
  };
  start();
  publish(placed("a"));
  ASSERT_TRUE(reaches([&] { return recorded("a") == Names{"PaymentAuthorized"}; }));
  EXPECT_EQ(attempt_of("a"), 1U) << "it was put off";
}

TEST_F(Delivering, AnEventSaysAfterHowManyDeliveriesItWasRecorded) {
  // An instance that was killed with the message in its hands: the broker delivers it again.
  broker_.ensure(contract::topology_of(part().declared()));
  publish(placed("a"));
  const auto lost = broker_.receiver();
  lost->listen({consumer_name("payment", "order", lane_of("a"))});
  ASSERT_EQ(lost->receive(1, std::chrono::seconds(5)).size(), 1U);
  broker_.repeat_all(consumer_name("payment", "order", lane_of("a")));
  start();
  ASSERT_TRUE(reaches([&] { return recorded("a") == Names{"PaymentAuthorized"}; }));
  EXPECT_EQ(attempt_of("a"), 2U);
}

TEST_F(Delivering, WhatTheDatabaseRefusesToRecordIsTriedAgainAndTheRestOfItsBatchGoesOn) {
  settings_.max_attempts = 1'000'000;
  store_.refuse_events_of("bad");
  start();
  publish(placed("bad"));
  for (int i = 0; i < 20; ++i) publish(placed("good-" + std::to_string(i)));
  for (int i = 0; i < 20; ++i)
    ASSERT_TRUE(reaches([&] { return recorded("good-" + std::to_string(i)) == Names{"PaymentAuthorized"}; }));
  ASSERT_TRUE(reaches([&] { return waits({"order", "bad"}); }));
  EXPECT_TRUE(recorded("bad").empty());
  store_.refuse_events_of("");
  ASSERT_TRUE(reaches([&] { return recorded("bad") == Names{"PaymentAuthorized"}; }));
}

TEST_F(Delivering, WhatTheDatabaseNeverRecordsIsParkedWithItsStepAndReason) {
  store_.refuse_events_of("bad");
  start();
  publish(placed("bad"));
  const auto parked = [&] {
    PendingMessages::Filter filter;
    filter.stuck = true;
    return store_.begin()->pending().look("payment", filter, 10);
  };
  ASSERT_TRUE(reaches([&] { return !parked().empty(); }));
  EXPECT_EQ(parked().front().step, "Authorize");
  EXPECT_NE(parked().front().reason.find("is refused"), std::string::npos);
}

TEST_F(Delivering, AnErrorIsKeptWithoutThePersonalDataInIt) {
  static_cast<void>(part());  // which compares the contract with the one that its steps were generated from
  const PersonalField personal(*::shop::order::v1::OrderPlaced::descriptor(), "customer_id");
  payment_.before = [](const std::string&) { throw std::runtime_error("no account of ada; Canada is fine"); };
  for (const std::uint32_t attempts : {1U, 3U}) {  // noted by the batch, and then by the waiting room
    settings_.max_attempts = attempts;
    start();
    ::shop::order::v1::OrderPlaced content;
    content.set_customer_id("ada");
    const auto order = event(content, "order", "order", new_uuid(), 1);
    publish(order);
    std::string reason;
    EXPECT_TRUE(reaches([&] {
      const auto waiting = store_.begin()->pending().find_waiting("payment", order.id);
      if (waiting) reason = waiting->reason;
      return waiting && waiting->state == Waiting::parked;
    }));
    EXPECT_EQ(reason, "no account of (personal); Canada is fine") << "after " << attempts;
    stop();
  }
}

TEST_F(Delivering, WhatFollowsAFailedMessageOfItsStreamWaitsBehindIt) {
  std::atomic<bool> mended{false};
  settings_.max_attempts = 1'000'000;
  payment_.before = [&](const std::string&) {
    if (!mended) throw std::runtime_error("not mended");
  };
  start();
  publish(placed("a", 1));
  publish(confirmed("a", 2));
  ASSERT_TRUE(reaches([&] { return payment_.calls > 2; }));
  EXPECT_EQ(applied({"order", "a"}), 0U);
  mended = true;
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 2; }));
  EXPECT_EQ(recorded("a"), Names{"PaymentAuthorized"});
}

TEST_F(Delivering, AStepThatNeverSucceedsIsParkedAndItsKeyWaitsWhileTheLaneGoesOn) {
  payment_.before = [](const std::string& key) {
    if (key == "bad") throw std::runtime_error("never");
  };
  start();
  publish(placed("bad"));
  ASSERT_TRUE(reaches([&] { return payment_.calls >= 3; }));
  publish(placed("good"));
  ASSERT_TRUE(reaches([&] { return recorded("good") == Names{"PaymentAuthorized"}; }));
  stop();
  EXPECT_EQ(payment_.calls, 4) << "max_attempts is 3, and one for the good one";
  EXPECT_TRUE(waits({"order", "bad"}));
}

TEST_F(Delivering, ACompensationNeverGivesUp) {
  std::atomic<bool> mended{false};
  start();
  publish(placed("a"));
  ASSERT_TRUE(reaches([&] { return recorded("a") == Names{"PaymentAuthorized"}; }));
  payment_.calls = 0;
  payment_.before = [&](const std::string&) {
    if (!mended) throw Error(Disposition::park, "hopeless, it says");
  };
  publish(refused("a"));
  ASSERT_TRUE(reaches([&] { return payment_.calls >= 5; })) << "more often than max_attempts";
  mended = true;
  ASSERT_TRUE(reaches([&] { return recorded("a") == Names{"PaymentAuthorized", "PaymentVoided"}; }));
}

TEST_F(Delivering, AnEventThatItsOwnAggregateCannotTakeInKeepsNoOtherBack) {
  // Recorded by a newer version of the participant, which was taken back.
  auto newer = event(::shop::payment::v1::PaymentAuthorized(), "payment", "payment", "bad", 1);
  newer.type = "shop.payment.v9.PaymentTeleported";
  {
    const auto transaction = store_.begin();
    transaction->events().append({newer});
    transaction->commit();
  }
  start();
  publish(placed("bad"));
  publish(placed("good"));
  ASSERT_TRUE(reaches([&] { return recorded("good") == Names{"PaymentAuthorized"}; }));
  ASSERT_TRUE(reaches([&] { return waits({"order", "bad"}); }));
  EXPECT_FALSE(stopped_because_);
}

TEST_F(Delivering, PoisonIsParkedAndBlocksNobody) {
  start();
  auto unreadable = to_message(placed("p1"));
  unreadable.headers.erase("ce-version");
  publish(unreadable);
  auto unknown = placed("p2");
  unknown.type = "shop.order.v9.OrderTeleported";
  publish(unknown);
  auto garbled = placed("p3");
  garbled.payload = "\xff\xff\xff";
  publish(garbled);
  publish(confirmed("p2", 2));
  publish(placed("good"));
  ASSERT_TRUE(reaches([&] { return recorded("good") == Names{"PaymentAuthorized"}; }));
  ASSERT_TRUE(reaches([&] { return applied({"order", "p2"}) == 2; })) << "an unknown type holds back nobody";
  EXPECT_TRUE(reaches([&] { return waits({"order", "p3"}); })) << "bytes we should understand hold back their key";
  EXPECT_EQ(payment_.calls, 1);
}

TEST_F(Delivering, AnUnreadableMessageIsParkedWithItsBytesUnderAShortId) {
  start();
  auto unreadable = to_message(placed("a"));
  unreadable.headers.erase("ce-version");
  unreadable.headers["Nats-Msg-Id"] = std::string(3000, 'x');  // too long for an index
  publish(unreadable);
  const auto parked = [&] { return store_.begin()->pending().find_waiting("payment", "sequence-1"); };
  ASSERT_TRUE(reaches([&] { return parked().has_value(); }));
  EXPECT_EQ(parked().value_or(WaitingMessage()).message.payload, unreadable.payload);
}

TEST_F(Delivering, WhatCameBySomebodyElsesSubjectIsParkedAndMovesNothing) {
  start();
  const auto elsewhere = event_subject("a", "order", "order", "OrderPlaced");  // where the order service may publish
  auto forged = refused("a");
  forged.subject = elsewhere;
  publish(forged);
  auto unknown = refused("a", 7);
  unknown.type = "shop.inventory.v9.StockTeleported";
  unknown.subject = elsewhere;
  publish(unknown);
  publish(placed("good"));
  ASSERT_TRUE(reaches([&] { return recorded("good") == Names{"PaymentAuthorized"}; }));
  EXPECT_TRUE(recorded("a").empty());
  for (const auto& id : {forged.id, unknown.id}) {
    const auto find = [&] { return store_.begin()->pending().find_waiting("payment", id); };
    ASSERT_TRUE(reaches([&] { return find().has_value(); }));
    const auto waiting = find();
    ASSERT_TRUE(waiting);
    EXPECT_NE(waiting->reason.find("arrived on " + elsewhere), std::string::npos) << waiting->reason;
  }
  publish(refused("a"));
  ASSERT_TRUE(reaches([&] { return recorded("a") == Names{"PaymentVoided"}; })) << "the real one";
}

TEST_F(Delivering, WrongOutcomesAreParkedWithNothingRecorded) {
  for (const auto& spoil :
       std::vector<std::function<void()>>{[&] { payment_.say_nothing = true; }, [&] { payment_.wrong_key = true; },
                                          [&] { payment_.item_bytes = 2 << 20; }}) {
    payment_.say_nothing = payment_.wrong_key = false;
    payment_.item_bytes = 1;
    spoil();
    const auto key = new_uuid();
    start();
    publish(placed(key));
    EXPECT_TRUE(reaches([&] { return waits({"order", key}); }));
    stop();
    EXPECT_TRUE(recorded(key).empty());
  }
}

TEST_F(Delivering, ACommitThatFailsOrIsInDoubtIsNotDoneTwice) {
  using Fault = memory::MemoryStore::Moment;
  for (const auto fault : {Fault::before_commit, Fault::after_commit}) {
    const auto key = new_uuid();
    start();
    publish(placed(key));
    fail_commit_of_next_step(fault);
    ASSERT_TRUE(reaches([&] { return applied({"order", key}) == 1; }));
    EXPECT_TRUE(commit_has_failed_);
    const auto redelivered = clock_.now() + std::chrono::seconds(15);
    ASSERT_TRUE(reaches([&] { return clock_.now() > redelivered; }));
    stop();
    EXPECT_EQ(recorded(key), Names{"PaymentAuthorized"});
    EXPECT_EQ(payment_.calls.exchange(0), 1) << "an isolated step keeps its decision through a rollback";
  }
}

TEST_F(Delivering, LostAcksAndLostAnswersOfTheBrokerDoubleNothing) {
  start();
  broker_.lose_acks(30);
  broker_.lose_answers(5);
  for (int i = 0; i < 30; ++i) publish_whatever_it_answers(placed("k" + std::to_string(i)));
  for (int i = 0; i < 30; ++i)
    ASSERT_TRUE(reaches([&] { return recorded("k" + std::to_string(i)) == Names{"PaymentAuthorized"}; }));
  broker_.redeliver_in_reverse();
  publish(placed("end"));
  ASSERT_TRUE(reaches([&] { return recorded("end") == Names{"PaymentAuthorized"}; }));
  ASSERT_TRUE(reaches([&] { return outbox() == 0; })) << "everything is published in the end";
  EXPECT_EQ(payment_.calls, 31);
}

}  // namespace
}  // namespace quadrille
