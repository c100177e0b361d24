#include "store_contract.hpp"

#include <set>
#include <thread>

namespace quadrille {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

Deadline deadline(const std::string& step, TimePoint due_at) {
  return {new_uuid(), step, "key", "saga", "cause", 3, "trace", due_at};
}

TEST_P(StoreContract, GivesACallsNameToOneIdentityAndKeepsItsStartThroughARollback) {
  CallRecord call{.saga_id = "saga",
                  .name = "Pay:do",
                  .identity = "one",
                  .step = "Pay",
                  .aggregate = "key",
                  .job = "job",
                  .request = std::string("a\0b", 3),
                  .started_at = now,
                  .expires_at = now + hours(1)};
  look([&](Transaction&) { return store().start_call({call}); });
  auto other = call;
  other.identity = "two";
  EXPECT_EQ(store().start_call({other}).identity, "one");
  const auto pending = [&] {
    return look(
        [](Transaction& transaction) { return transaction.calls().of_jobs(std::vector<std::string>{"key"}, {}); });
  };
  ASSERT_EQ(pending().size(), 1U);
  EXPECT_EQ(pending()[0].request, call.request);

  call.first_sent_at = now;
  EXPECT_EQ(store().start_call({call}).first_sent_at, now);
  other = call;
  other.first_sent_at += hours(1);
  EXPECT_EQ(store().start_call({other}).first_sent_at, now) << "only one run sends it first";

  auto done = call;
  done.stage = CallRecord::Stage::concluded;
  done.status = {CallStatus::State::answered, CallStatus::Source::function};
  done.answer = "";
  done.expires_at = now - hours(1);
  commit([&](Transaction& transaction) { transaction.calls().put(std::span(&done, 1)); });
  EXPECT_TRUE(pending().empty());
  EXPECT_EQ(store().start_call({call}).answer, "") << "a frozen instance does not reopen it";
  store().maintain();
  EXPECT_EQ(store().start_call({call}).answer, std::nullopt);
  EXPECT_TRUE(store().start_call({call, true}).is_pending());
}

TEST_P(StoreContract, KeepsAllCallsOfACommandWhileOneIsAbandoned) {
  const CallRecord first{.saga_id = "saga",
                         .name = "Pay:do",
                         .job = "job",
                         .answer = "1",
                         .status = {CallStatus::State::answered, CallStatus::Source::operator_},
                         .stage = CallRecord::Stage::abandoned,
                         .command_hash = "hash",
                         .started_at = now - hours(100),
                         .expires_at = now - hours(1)};
  std::vector calls(3, first);
  calls[1].name = "Pay:do:k2";
  calls[2].saga_id = "earlier saga";
  calls[1].stage = calls[2].stage = CallRecord::Stage::concluded;
  const auto found = [&] {
    commit([&](Transaction& transaction) { transaction.calls().put(calls); });
    store().maintain();
    return look(
        [](Transaction& transaction) { return transaction.calls().of_jobs({}, std::vector<std::string>{"job"}); });
  };
  const auto listed = [&] {
    return look([&](Transaction& transaction) { return transaction.calls().unknown({}, 9); });
  };
  EXPECT_EQ(found().size(), 2U);
  ASSERT_EQ(listed().size(), 1U);
  EXPECT_EQ(listed()[0].answer, "1");
  calls[0].handed_over = true;
  EXPECT_TRUE(found().empty());
  EXPECT_TRUE(listed().empty());
}

TEST_P(StoreContract, HandsOutDeadlinesThatAreDueOldestFirst) {
  const auto late = deadline("Late", now);
  const auto early = deadline("Early", now - hours(1));
  const auto future = deadline("Future", now + hours(1));
  commit([&](Transaction& transaction) {
    const std::vector<Deadline> all{late, early, future};
    transaction.deadlines().arm(all);
  });
  const auto due = look([&](Transaction& transaction) { return transaction.deadlines().take_due(now, 10); });
  ASSERT_EQ(due.size(), 2U);
  EXPECT_EQ(due[0].step, "Early");
  EXPECT_EQ(due[1].id, late.id);
  EXPECT_EQ(due[1].key, "key");
  EXPECT_EQ(due[1].saga_id, "saga");
  EXPECT_EQ(due[1].hops, 3U);
  EXPECT_EQ(due[1].due_at, now);
}

TEST_P(StoreContract, MovesAndCancelsATimerThatIsPending) {
  auto parked = pending_timer(deadline("A", now + hours(1)), PendingKind::timer, now);
  parked.state = Waiting::parked;
  const auto withdrawal = pending_timer(deadline("A", now + hours(1)), PendingKind::withdrawal, now);
  commit([&](Transaction& transaction) { transaction.pending().add_waiting(timer_queue, std::vector{parked, withdrawal}); });
  const auto after_change = [&](std::optional<TimePoint> due_at) {
    commit([&](Transaction& other) { other.deadlines().change(std::vector{TimerChange{"A", "key", "saga", "", due_at}}); });
    const auto due = store().begin()->pending().take_due(timer_queue, now, 10);
    EXPECT_EQ(due.size(), 1U);
    EXPECT_EQ(due.at(0).message_id, parked.message_id);
    EXPECT_EQ(due.at(0).waits_for, WaitsFor::removal);
    return due.at(0).moved_to;
  };
  EXPECT_EQ(after_change(now + hours(2)), now + hours(2));
  EXPECT_EQ(after_change(std::nullopt), std::nullopt);
  EXPECT_EQ(after_change(now + hours(3)), std::nullopt) << "a move does not arm a cancelled timer again";
}

TEST_P(StoreContract, KeepsTheFirstArrivalAndTheFirstCorrelation) {
  const auto transaction = store().begin();
  auto& sagas = transaction->sagas();
  for (const auto* slot : {"b", "a"})
    for (const auto* trigger : {"first\xff", "second"}) sagas.add_arrival("join", {slot, "saga", "", trigger});
  EXPECT_EQ(sagas.count_others("join", "a"), 1U);
  EXPECT_EQ(sagas.arrivals("join").at(0).slot, "a");
  EXPECT_EQ(sagas.arrivals("join").at(1).trigger, "first\xff");
  sagas.remove_arrivals("join");
  EXPECT_TRUE(sagas.arrivals("join").empty());
  EXPECT_FALSE(sagas.correlated_key("ref", "1"));
  EXPECT_TRUE(sagas.correlate("ref", "1", "a"));
  EXPECT_FALSE(sagas.correlate("ref", "1", "b"));
  EXPECT_EQ(sagas.correlated_key("ref", "1"), "a");
}

TEST_P(StoreContract, HoldsOnlyWhatIsFreeAndOncePerHolder) {
  commit([&](Transaction& transaction) {
    auto& quantities = transaction.quantities();
    EXPECT_FALSE(quantities.hold("account/a", "saga-1", 1, now));  // there is no such resource
    EXPECT_TRUE(quantities.add("account/a", 100));
    EXPECT_TRUE(quantities.hold("account/a", "saga-1", 60, now));
    EXPECT_TRUE(quantities.hold("account/a", "saga-1", 60, now));  // a repetition
    EXPECT_THROW(static_cast<void>(quantities.hold("account/a", "saga-1", 10, now)), Error) << "it would hold 60 still";
    EXPECT_FALSE(quantities.hold("account/a", "saga-2", 41, now));
    EXPECT_FALSE(quantities.add("account/a", -41));
    EXPECT_EQ(quantities.find("account/a")->held, 60);
  });
}

TEST_P(StoreContract, ReleasesAndSettlesAHoldOnce) {
  commit([&](Transaction& transaction) {
    auto& quantities = transaction.quantities();
    EXPECT_TRUE(quantities.add("account/a", 100));
    EXPECT_TRUE(quantities.hold("account/a", "saga-1", 30, now));
    EXPECT_TRUE(quantities.hold("account/a", "saga-2", 20, now));
    EXPECT_EQ(quantities.release("account/a", "saga-1"), 30);
    EXPECT_EQ(quantities.release("account/a", "saga-1"), 0);
    EXPECT_EQ(quantities.settle("account/a", "saga-2"), 20);
    EXPECT_EQ(quantities.settle("account/a", "saga-2"), 0);
    EXPECT_EQ(quantities.find("account/a")->total, 80);
    EXPECT_EQ(quantities.find("account/a")->held, 0);
  });
}

TEST_P(StoreContract, NeverHoldsMoreThanTheTotalHoweverManyTryAtOnce) {
  commit([](Transaction& transaction) { EXPECT_TRUE(transaction.quantities().add("item/scarce", 10)); });
  std::atomic<int> got{0};
  {
    std::vector<std::jthread> buyers;
    for (int buyer = 0; buyer < 6; ++buyer)
      buyers.emplace_back([&, buyer] {
        for (int i = 0; i < 5; ++i)
          commit([&](Transaction& transaction) {
            got += transaction.quantities().hold("item/scarce", std::to_string(buyer) + "/" + std::to_string(i), 1, now)
                       ? 1
                       : 0;
          });
      });
  }
  EXPECT_EQ(got, 10);
  EXPECT_EQ(look([](Transaction& transaction) { return transaction.quantities().find("item/scarce")->held; }), 10);
}

TEST_P(StoreContract, GivesALeaseToOneOwnerAndANewEpochToTheNext) {
  const std::vector<std::string> names{"relay", "lane-1"};
  const auto acquire = [&](const char* owner, milliseconds time_to_live) {
    std::vector<Lease> leases;
    commit([&](Transaction& transaction) { leases = transaction.leases().acquire(names, owner, time_to_live); });
    return leases;
  };
  const auto verify = [&](const std::vector<Lease>& leases, const char* owner) {
    return look([&](Transaction& transaction) { return transaction.leases().verify(leases, owner); });
  };
  const auto first = acquire("one", hours(1));
  ASSERT_EQ(first.size(), 2U);
  EXPECT_TRUE(acquire("two", hours(1)).empty());
  EXPECT_TRUE(verify(first, "one"));
  EXPECT_FALSE(verify(first, "two"));
  commit([](Transaction& transaction) { transaction.leases().release("one"); });
  const auto second = acquire("two", hours(1));
  ASSERT_EQ(second.size(), 2U);
  EXPECT_GT(second[0].epoch, first[0].epoch);
  EXPECT_FALSE(verify(first, "one"));
  EXPECT_TRUE(verify(second, "two"));
  EXPECT_FALSE(verify({first[0], second[1]}, "two")) << "one of them is from an earlier epoch";
}

TEST_P(StoreContract, GivesNoMoreLeasesThanWantedAndTheOwnersOwnFirst) {
  const std::vector<std::string> names{"lane-0", "lane-1", "lane-2", "lane-3"};
  const auto acquire = [&](const char* owner, std::size_t most) {
    std::set<std::string> taken;
    commit([&](Transaction& transaction) {
      for (const auto& lease : transaction.leases().acquire_some(names, owner, hours(1), most))
        taken.insert(lease.name);
    });
    return taken;
  };
  const std::string last = names.back();
  commit([&](Transaction& transaction) {
    static_cast<void>(transaction.leases().acquire(std::span(&last, 1), "one", hours(1)));
  });
  EXPECT_EQ(acquire("one", 2), (std::set<std::string>{"lane-0", "lane-3"}));
  EXPECT_EQ(acquire("two", 4), (std::set<std::string>{"lane-1", "lane-2"}));
  EXPECT_EQ(look([](Transaction& transaction) { return transaction.leases().held("lane-"); }), 4U);
  commit([&](Transaction& transaction) { transaction.leases().give_back(names, "one"); });
  EXPECT_EQ(look([](Transaction& transaction) { return transaction.leases().held("lane-"); }), 2U)
      << "what is another's cannot be given back";
  EXPECT_EQ(acquire("two", 3), (std::set<std::string>{"lane-0", "lane-1", "lane-2"}));
}

TEST_P(StoreContract, TakesOverALeaseThatHasRunOut) {
  const std::string name = "relay";
  commit([&](Transaction& transaction) {
    EXPECT_EQ(transaction.leases().acquire(std::span(&name, 1), "one", milliseconds(1)).size(), 1U);
  });
  std::vector<Lease> taken;
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (taken.empty() && std::chrono::steady_clock::now() < end)
    commit(
        [&](Transaction& transaction) { taken = transaction.leases().acquire(std::span(&name, 1), "two", hours(1)); });
  ASSERT_EQ(taken.size(), 1U);
  EXPECT_EQ(taken[0].epoch, 2U);
}

TEST_P(StoreContract, KeepsACommittedResponseUntilItExpires) {
  const std::vector<IdempotencyKeys::Name> names{{"Place", "key-1"}};
  const auto put = [&](const std::string& hash, milliseconds retention) {
    commit([&](Transaction& transaction) {
      transaction.idempotency().put({{names[0], {hash, 201, "{}"}}}, retention);
    });
  };
  const auto found = [&] { return store().begin()->idempotency().find(names); };
  store().begin()->idempotency().put({{names[0], {"rolled back", 201, "{}"}}}, hours(1));
  put("expired", milliseconds(0));
  EXPECT_TRUE(found().empty());
  put("first", hours(1));
  EXPECT_THROW(put("second", hours(1)), Error);
  const auto entry = found().at(names[0]);
  EXPECT_EQ(entry.request_hash, "first");
  EXPECT_EQ(entry.status, 201);
  EXPECT_EQ(entry.response, "{}");
}

TEST_P(StoreContract, AnAttemptRunsWhileItsOwnerLivesAndEndsOnlyByItsOwner) {
  using Attempts = std::vector<KeyLocks::Attempt>;
  const Attempts attempts{{"key", "job", "one", 2, store().now() + hours(1)}};
  const auto found = [&] { return store().begin()->key_locks().lock(std::vector<std::string>{"key"}).attempts; };
  commit([&](Transaction& transaction) {
    EXPECT_EQ(transaction.leases().acquire(std::vector<std::string>{"instance/one"}, "one", hours(1)).size(), 1U);
    transaction.key_locks().begin(attempts);
    transaction.key_locks().end(Attempts{{"key", "job", "another"}});
  });
  EXPECT_TRUE(found().at("key").running);
  EXPECT_EQ(found().at("key").starts, 2U);
  commit([&](Transaction& transaction) { transaction.leases().release("one"); });
  EXPECT_FALSE(found().at("key").running);
  commit([&](Transaction& transaction) { transaction.key_locks().end(attempts); });
  EXPECT_TRUE(found().empty());
}

TEST_P(StoreContract, RingsAcrossThreads) {
  static_cast<void>(store().await_ring(milliseconds(1)));  // begins to listen
  while (store().await_ring(milliseconds(1))) continue;    // what was rung before
  store().ring();
  bool rung = false;
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (!rung && std::chrono::steady_clock::now() < end) rung = store().await_ring(milliseconds(100));
  EXPECT_TRUE(rung);
  store().maintain();
}

}  // namespace
}  // namespace quadrille
