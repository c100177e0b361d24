#include "runtime/timers/timer_rule.hpp"

#include "core/scope.hpp"
#include "memory/memory_store.hpp"
#include "runtime/commands/notice_health.hpp"
#include "runtime/steps/exports.hpp"

#include <gmock/gmock.h>

namespace quadrille::runtime {
namespace {

TEST(TimerRule, ATimerWaitsOnlyForMessagesThatCameInTimeAndHaveNotHadTheirTurn) {
  const TimePoint due{std::chrono::hours(1)};
  const auto later = due + std::chrono::seconds(1);
  const Deadline usual{.key = "key", .saga_id = "own", .due_at = due};
  auto retried = usual;
  retried.attempts = 1;
  auto forced = usual;
  Scope scope;
  scope.set_operator_reason("cancelled");
  forced.traceparent = scope.into("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
  constexpr auto notice = PendingKind::notice;
  struct Case {
    const char* name;
    Deadline timer;
    WaitingMessage message;
    bool holds;
  };
  const std::vector<Case> cases{
      {"of its saga", usual, {.saga_id = "own"}, true},
      {"of its saga, and imported late", usual, {.first_failed_at = later, .saga_id = "own"}, true},
      {"of another saga", usual, {.saga_id = "other"}, false},
      {"of its stream", usual, {.stream = {"order", "key"}}, true},
      {"of its aggregate", usual, {.aggregate = "key"}, true},
      {"of its aggregate, and late", usual, {.first_failed_at = later, .aggregate = "key"}, false},
      {"failed", usual, {.attempts = 1, .saga_id = "own", .waits_for = WaitsFor::retry}, false},
      {"in an outage", usual, {.attempts = 1, .saga_id = "own", .waits_for = WaitsFor::provider}, false},
      {"catching up", usual, {.attempts = 1, .saga_id = "own", .waits_for = WaitsFor::catch_up}, true},
      {"stuck", usual, {.stuck = true, .saga_id = "own"}, false},
      {"before a timer's retry", retried, {.saga_id = "own"}, false},
      {"before an operator's cancellation", forced, {.saga_id = "own"}, false},
      {"its notice", usual, {.kind = notice, .aggregate = "key"}, true},
      {"its late notice", usual, {.first_failed_at = later, .kind = notice, .aggregate = "key"}, false},
      {"another's notice", usual, {.kind = notice, .aggregate = "other"}, false},
      {"a notice of an unknown aggregate", usual, {.kind = notice}, true},
      {"a notice that no saga has claimed", usual, {.kind = notice, .waits_for = WaitsFor::saga}, false},
  };
  for (const auto& [name, timer, message, holds] : cases) {
    const auto hold = what_holds(timer, due, std::span(&message, 1));
    EXPECT_EQ(hold.has_value(), holds) << name;
    EXPECT_EQ(hold.value_or(TimerHold{}).message, holds ? &message : nullptr) << name;
    EXPECT_TRUE(what_holds(timer, due - std::chrono::seconds(1), {})) << "the broker may hold an earlier message";
  }
}

// Within one instance, the scheduler also keeps a timer behind a notice that is queued on its key.
TEST(TimerRule, ATimerFindsTheStoredNoticesAndMessagesOfItsAggregate) {
  const SystemClock clock;
  memory::MemoryStore store(clock);
  const auto transaction = store.begin();
  const auto put = [&](const std::string& queue, const std::string& id, PendingKind kind, const std::string& key) {
    const WaitingMessage message{.message_id = id, .stream = {id, key}, .kind = kind, .aggregate = key};
    transaction->pending().put_waiting(queue, std::span(&message, 1));
  };
  put("till", "event", PendingKind::event, "key");
  put(notice_queue("till"), "notice", PendingKind::notice, "key");
  put(notice_queue("till"), "another's notice", PendingKind::notice, "other");
  const Deadline timer{.key = "key", .saga_id = "own"};
  std::vector<std::string> found;
  for (const auto& message : messages_before(std::span(&timer, 1), *transaction, "till", {}))
    found.push_back(message.message_id);
  EXPECT_THAT(found, ::testing::UnorderedElementsAre("event", "notice"));
}

TEST(WebhookHealth, ReportsEachCauseUntilItIsOver) {
  NoticeHealth health;
  const TimePoint now{std::chrono::hours(100)};
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(health.failure(now), "");
    health.note_verification("/bank", false, now);
    health.note_verification("/other", true, now);
  }
  EXPECT_THAT(health.failure(now), ::testing::HasSubstr("the last 5 requests to /bank had an invalid signature"));
  health.note_verification("/bank", true, now);
  EXPECT_EQ(health.failure(now), "");
  health.note_unclaimed(now);
  EXPECT_THAT(health.failure(now), ::testing::HasSubstr("dropped (1)"));
  EXPECT_EQ(health.failure(now + std::chrono::hours(1)), "");
  health.note_stored(80'000);
  EXPECT_THAT(health.failure(now), ::testing::HasSubstr("80000 of at most 100000"));
}

}  // namespace
}  // namespace quadrille::runtime
