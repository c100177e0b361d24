// An older and a newer version of a participant run side by side.
#include "unit/runtime/stepped_bench.hpp"

namespace quadrille {
namespace {

class Versions : public SteppedBench {};

TEST_F(Versions, WhatOnlyANewerVersionReactsToWaitsForItAndTheRestIsPassedOver) {
  auto news = placed("a");
  news.type = "shop.order.v9.OrderTeleported";
  auto unknown = placed("b");
  unknown.type = "shop.order.v9.OrderWrapped";
  const auto known = confirmed("c", 1);
  note_newer_with_steps_for({unknown.type, known.type});
  start();
  for (const auto& event : {news, unknown, known}) publish(event);
  for (const auto* key : {"a", "b", "c"})
    ASSERT_TRUE(reaches([&] { return applied({"order", key}) == 1; })) << key << " holds back nobody";
  const auto waiting = [&](const Event& event) { return store_.begin()->pending().find_waiting("payment", event.id); };
  EXPECT_FALSE(waiting(news));
  for (const auto& event : {unknown, known}) {
    ASSERT_TRUE(waiting(event)) << event.type;
    EXPECT_FALSE(waiting(event)->stuck) << "nobody has to do anything";
  }
  publish(placed("c", 2));
  EXPECT_TRUE(reaches([&] { return recorded("c") == Names{"PaymentAuthorized"}; }));
  EXPECT_TRUE(waiting(known)) << "for the newer one";
}

/// An instance of a newer version has tried it, and one of the older comes across it.
TEST_F(Versions, WhatFailedInANewerVersionIsNotTakenForHandledByAnOlderOne) {
  const auto event = confirmed("a", 1);
  note_newer_with_steps_for({event.type});
  WaitingMessage failed{.message_id = event.id, .stream = event.stream, .version = 1, .attempts = 1};
  failed.message = to_message(event);
  const auto transaction = store_.begin();
  transaction->pending().put_waiting("payment", std::span(&failed, 1));
  transaction->commit();
  start();
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 1; }));
  EXPECT_TRUE(store_.begin()->pending().find_waiting("payment", event.id));
}

TEST_F(Versions, TheNewerOneHandlesWhatWasLeftToItBeforeWhatFollows) {
  const auto first = placed("a", 1);
  WaitingMessage left{
      .message_id = first.id, .stream = first.stream, .version = 1, .attempts = 1, .left_type = first.type};
  left.due_at = clock_.now() + std::chrono::milliseconds(500);  // it has been tried, say
  left.message = to_message(first);
  const auto transaction = store_.begin();
  transaction->pending().put_waiting("payment", std::span(&left, 1));
  transaction->versions().set_applied("payment", {{first.stream, 1}});
  transaction->commit();
  start();
  publish(placed("a", 2));
  ASSERT_TRUE(reaches([&] { return applied({"order", "a"}) == 2; }));
  ASSERT_EQ(recorded("a"), Names{"PaymentAuthorized"});
  EXPECT_EQ(events_of("a").front().causation_id, first.id);
}

TEST_F(Versions, WhatIsLeftToTheNewerOneAfterItsPollStillComesBeforeWhatFollows) {
  std::vector<WaitingMessage> pending;
  for (const auto& event : {placed("a", 1), placed("a", 2)})
    pending.push_back(
        {.message_id = event.id, .stream = event.stream, .version = event.version, .message = to_message(event)});
  const KeyLocks::Attempt blocker{.key = "a", .job = "other", .owner = "older", .starts = 1};
  auto transaction = store_.begin();
  transaction->pending().put_waiting("payment", pending);
  transaction->key_locks().begin(std::span(&blocker, 1));
  transaction->commit();
  transaction.reset();
  start();
  ASSERT_TRUE(reaches([&] { return loops_->engine().next_start().has_value(); }));

  auto& first = pending.front();  // an older instance has no step for it
  first.left_type = placed("a").type;
  transaction = store_.begin();
  transaction->pending().remove_waiting("payment", std::span(&first.message_id, 1));
  transaction->pending().put_waiting("payment", std::span(&first, 1));
  transaction->versions().set_applied("payment", {{first.stream, 1}});
  transaction->key_locks().end(std::span(&blocker, 1));
  transaction->commit();
  transaction.reset();
  ASSERT_TRUE(reaches([&] { return applied(first.stream) == 2; }));
  ASSERT_EQ(recorded("a"), Names{"PaymentAuthorized"});
  EXPECT_EQ(events_of("a").front().causation_id, first.message_id);
}

TEST_F(Versions, ARetiredEventThatAnOlderVersionHadAStepForIsParked) {
  auto retired = placed("a");
  retired.type = "stall.Retired";
  auto dropped = confirmed("b", 1);
  {
    const auto transaction = store_.begin();
    transaction->deployments().note_version("payment", "older", Names{retired.type, dropped.type});
    transaction->commit();
  }
  start();
  for (const auto& event : {retired, dropped}) publish(event);
  const auto waiting = [&] { return store_.begin()->pending().find_waiting("payment", retired.id); };
  ASSERT_TRUE(reaches([&] { return waiting() && applied(dropped.stream) == 1; }));
  const auto message = waiting().value_or(WaitingMessage{});
  EXPECT_EQ(message.state, Waiting::parked);
  EXPECT_EQ(message.reason_class, ReasonClass::contract);
  EXPECT_EQ(message.reason,
            "an older version of payment had a step for the retired event stall.Retired; give this version an upcaster "
            "for it, or discard the message");
  EXPECT_EQ(applied(retired.stream), 0U);
}

/// The program is linked with the event, and none of its steps emits it.
TEST_F(Versions, AnAggregateWithAnEventOfAnotherVersionParksNothing) {
  {
    const auto transaction = store_.begin();
    auto newer = confirmed("a", 1);
    newer.stream = {"payment", "a"};
    newer.subject = event_subject("a", "payment", "payment", "OrderConfirmed");
    transaction->events().append({newer});
    transaction->commit();
  }
  start();
  const auto event = placed("a");
  publish(event);
  const auto waiting = [&] { return store_.begin()->pending().find_waiting("payment", event.id); };
  ASSERT_TRUE(reaches([&] { return waiting().has_value(); }));
  const auto message = waiting().value_or(WaitingMessage{});
  EXPECT_EQ(message.state, Waiting::retry) << message.reason;
  EXPECT_FALSE(message.stuck);
}

}  // namespace
}  // namespace quadrille
