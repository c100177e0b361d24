#include "runtime/engine/commit/key_guard.hpp"
#include "runtime/engine/commit/optimistic_commit.hpp"
#include "runtime/pending/pending_job.hpp"
#include "runtime/timers/timer_job.hpp"
#include "unit/runtime/race_bench.hpp"

#include <gmock/gmock.h>

namespace quadrille {
namespace {

using namespace std::chrono_literals;

class LeaseRaces : public RaceBench {
 protected:
  void move_lease() {
    commit([&](Transaction& other) {
      other.leases().give_back(Names{lease_}, loops_->leases().owner());
      EXPECT_EQ(other.leases().acquire(Names{lease_}, "other", 1h).size(), 1U);
    });
  }
  const Event order_ = placed("a");
};

TEST_F(LeaseRaces, NothingCommitsOnceTheLeaseHasMoved) {
  skip_attempts();
  start();
  during_next_step([&] { move_lease(); });
  run({delivery(order_)});
  EXPECT_EQ(payment_.calls, 1);
  EXPECT_EQ(recorded("a"), Names{});
  EXPECT_FALSE(is_claimed(order_));
}

TEST_F(LeaseRaces, NothingStartsOnceTheLeaseHasExpired) {
  start();
  virtual_clock_.sleep(1min);
  run({delivery(order_)});
  EXPECT_EQ(payment_.calls, 0);
  EXPECT_FALSE(is_claimed(order_));
}

TEST_F(LeaseRaces, AStepUnderAnAttemptStillCommits) {
  start();
  during_next_step([&] { move_lease(); });
  run({delivery(order_)});
  EXPECT_EQ(recorded("a"), Names{"PaymentAuthorized"});
}

class KeyRaces : public RaceBench {
 protected:
  static std::shared_ptr<ScriptedJob> job(const std::string& request_key = {}) {
    return std::make_shared<ScriptedJob>(
        runtime::Job::Description{.id = new_uuid(), .key = "a", .request_key = request_key});
  }
  runtime::Orphans orphans_;
};

TEST_F(KeyRaces, AJobWaitsAsLongAsAnotherInstanceRunsOnItsKey) {
  start();
  other_instance_takes_key("a");
  const auto waiting = job();
  run({waiting});
  run_for(2 * runtime::Orphans::grace);
  EXPECT_EQ(waiting->runs, 0);
  commit([](Transaction& other) { other.key_locks().end(std::vector<KeyLocks::Attempt>{{"a", "its job", "other"}}); });
  run_for(2s);
  EXPECT_EQ(waiting->runs, 1);
}

TEST_F(KeyRaces, ARequestThatRunsElsewhereWaitsAndIsNotOvertaken) {
  start();
  other_instance_takes_key("request");
  const auto first = job("request");
  const auto second = job();
  run({first, second});
  EXPECT_EQ(first->runs, 0);
  EXPECT_EQ(second->runs, 0);
}

TEST_F(KeyRaces, AKeyThatAnotherTransactionHasLockedIsLeftAlone) {
  struct Locks final : KeyLocks {
    State lock(std::span<const std::string>) override { return {.busy = {"a"}}; }
    void begin(std::span<const Attempt>) override {}
    void end(std::span<const Attempt>) override {}
  } locks;
  const runtime::JobPtr blocked = job();
  runtime::BatchOpening opening(locks);
  EXPECT_FALSE(runtime::KeyGuard(opening, orphans_, std::span(&blocked, 1), "me", 5).admit(*blocked, clock_));
}

TEST_F(KeyRaces, ABatchCommitsNoStepWhoseKeyWasTakenOver) {
  start();
  during_next_step([&] { other_instance_takes_key("a"); });
  run({delivery(placed("a"))});
  EXPECT_EQ(payment_.calls, 1);
  EXPECT_EQ(recorded("a"), Names{});
}

TEST_F(KeyRaces, AnOwnTransactionFailsIfItsKeyWasTakenOver) {
  other_instance_takes_key("a");
  const runtime::JobPtr late = job();
  late->attempt.begin();
  const auto transaction = store_.begin();
  const std::vector<runtime::JobPtr> authors{late};
  runtime::OptimisticCommit opening(transaction->key_locks(), authors, "me");
  runtime::KeyGuard guard(opening, orphans_, std::span(&late, 1), "me", 5);
  ASSERT_TRUE(guard.admit(*late, clock_));
  guard.end_attempt(*late, clock_.now());
  EXPECT_THROW(guard.write(), Error);
}

using MessageRaces = RaceBench;

TEST_F(MessageRaces, AMessageThatIsClaimedDuringItsStepHasNoEffect) {
  start();
  const auto order = placed("a");
  during_next_step([&] {
    commit([&](Transaction& other) {
      static_cast<void>(other.inbox().claim("payment", std::vector<Inbox::Key>{{order.id, order.recorded_at}}));
    });
  });
  run({delivery(order)});
  EXPECT_EQ(payment_.calls, 1);
  EXPECT_EQ(recorded("a"), Names{});
}

TEST_F(MessageRaces, ASingleTransactionClaimsItsMessageToo) {
  skip_attempts(true);
  start();
  const auto order = placed("a");
  const auto commits = store_.commits();
  run({delivery(order)});
  EXPECT_EQ(store_.commits(), commits + 1);
  EXPECT_TRUE(is_claimed(order));
}

TEST_F(MessageRaces, APolledMessageRunsOnlyIfItsRowIsUnchanged) {
  start();
  const auto runs_after = [&](const std::function<void(WaitingMessage&)>& change) {
    const auto key = new_uuid();
    const auto order = placed(key);
    during_next_step([] { throw std::runtime_error("once"); });
    run({delivery(order)});
    auto row = store_.begin()->pending().find_waiting("payment", order.id).value_or(WaitingMessage());
    const auto polled = std::make_shared<runtime::PendingJob>(test_source(), engine(), loops_->retry(), row,
                                                              runtime::PendingJob::Terms());
    change(row);
    commit([&](Transaction& other) { other.pending().put_waiting("payment", std::span(&row, 1)); });
    run({polled});
    return !recorded(key).empty();
  };
  EXPECT_TRUE(runs_after([](WaitingMessage&) {}));
  EXPECT_FALSE(runs_after([](WaitingMessage& row) { ++row.attempts; }));
  EXPECT_FALSE(runs_after([](WaitingMessage& row) { row.due_at += 1min; }));
  EXPECT_FALSE(runs_after([](WaitingMessage& row) { row.state = Waiting::parked; }));
}

/// The aggregate `a` has one event.
class DecisionRaces : public RaceBench {
 protected:
  DecisionRaces() {
    start();
    run({delivery(placed("a"))});
  }
  std::shared_ptr<ScriptedJob> decided(std::uint64_t seen, std::optional<std::uint64_t> new_version = {}) {
    auto job = std::make_shared<ScriptedJob>(runtime::Job::Description{.id = new_uuid(), .key = "a"});
    auto next = events_of("a").front();
    next.id = new_uuid();
    next.version = new_version.value_or(0);
    job->set_decision({next.stream, seen}, std::vector(new_version ? 1 : 0, next));
    return job;
  }
  /// Its step adds one pen in a transaction of its own.
  std::shared_ptr<ScriptedJob> with_own_transaction() {
    payment_.effects = [](Step& step) { EXPECT_TRUE(step.add("pens", 1)); };
    auto job = std::make_shared<ScriptedJob>(
        runtime::Job::Description{.id = new_uuid(), .key = "b", .steps = {"Authorize"}, .aggregates = {"b"}});
    job->run = [this](runtime::UnitOfWork& unit) { engine().handler().handle(placed("b"), unit, 1); };
    job->run_again(runtime::Rerun::wrong_prediction);
    return job;
  }
};

TEST_F(DecisionRaces, ADecisionWithoutEventsIsOutdatedByAnotherInstance) {
  for (const auto seen : {0U, 1U}) {
    const auto job = decided(seen);
    run({job});
    EXPECT_EQ(job->runs, seen == 0 ? 1 : 0);
  }
}

TEST_F(DecisionRaces, ADecisionIsOutdatedByItsOwnBatch) {
  const auto second = decided(1);
  run({decided(1, 2), second});
  EXPECT_EQ(recorded("a").size(), 2U);
  EXPECT_EQ(second->runs, 1);
}

TEST_F(DecisionRaces, ADecisionWhoseBasisWasDiscardedJoinsNoBatch) {
  const auto job = decided(1);
  job->result.build_on(decided(1)->result.decided()->mark);
  job->is_admitted = [&result = job->result] {
    EXPECT_FALSE(result.has_lost_its_basis({}));
    return true;
  };
  run({job});
  EXPECT_EQ(job->runs, 1);
}

TEST_F(DecisionRaces, ADecisionThatBuildsOnADuplicateIsMadeAgain) {
  const auto duplicate = decided(1);
  duplicate->is_admitted = [] { return false; };
  const auto next = decided(1);
  next->result.build_on(duplicate->result.decided()->mark);
  run({duplicate, next});
  EXPECT_EQ(next->runs, 1);
}

TEST_F(DecisionRaces, AViolatedInvariantRollsBackAndIsReported) {
  const auto job = decided(1, 3);
  run({job});
  EXPECT_EQ(recorded("a").size(), 1U);
  ASSERT_NE(job->result.failure(), nullptr);
  EXPECT_THAT(job->result.failure()->reason, ::testing::HasSubstr("are consecutive"));
}

TEST_F(DecisionRaces, TheOwnTransactionOfADuplicateRollsBack) {
  const auto job = with_own_transaction();
  job->is_admitted = [&runs = job->runs] { return runs == 0; };
  run({job});
  EXPECT_EQ(job->runs, 1);
  EXPECT_EQ(store_.resources()["pens"].total, 0);
}

TEST_F(DecisionRaces, AStepRunsAgainIfItsOwnTransactionFails) {
  fail_commit_of_next_step(memory::MemoryStore::Moment::before_commit);
  run({with_own_transaction()});
  run_for(2s);
  EXPECT_TRUE(commit_has_failed_);
  EXPECT_EQ(recorded("b"), Names{"PaymentAuthorized"});
  EXPECT_EQ(store_.resources()["pens"].total, 1);
}

TEST_F(DecisionRaces, AnUncertainCommitWithoutEventsIsNotRepeated) {
  payment_.effects = [](Step& step) { EXPECT_TRUE(step.add("pens", 1)); };
  during_next_step([&] { store_.fail_next_commit(memory::MemoryStore::Fault::after_commit); });
  run({delivery(placed("a", 2))});
  run_for(2s);
  EXPECT_EQ(recorded("a").size(), 1U);
  EXPECT_EQ(store_.resources()["pens"].total, 1);
}

TEST_F(DecisionRaces, OnlyOneOfTwoStepsGetsTheLastUnit) {
  commit([](Transaction& other) { EXPECT_TRUE(other.quantities().add("pens", 1)); });
  std::map<std::string, bool> has_pen;
  payment_.effects = [&](Step& step) { has_pen[step.key()] = step.hold("pens", 1); };
  run({delivery(placed("b")), delivery(placed("c"))});
  EXPECT_NE(has_pen.at("b"), has_pen.at("c"));
}

class TimerRaces : public RaceBench {
 protected:
  bool runs_after(const std::function<void(WaitingMessage&)>& change) {
    const Deadline timer{.id = new_uuid(), .step = "Lapse", .key = "a", .saga_id = new_uuid(), .due_at = clock_.now()};
    auto row = pending_timer(timer, PendingKind::timer, clock_.now());
    const auto polled = std::make_shared<runtime::TimerJob>(test_source(), engine().context(), loops_->retry(), row);
    change(row);
    commit([&](Transaction& other) { other.pending().add_waiting(timer_queue, std::span(&row, 1)); });
    run({polled});
    const bool has_run = payment_.lapses.exchange(0) > 0;
    const bool stays = !has_run && row.waits_for != WaitsFor::removal;
    EXPECT_EQ(store_.begin()->pending().find_waiting(timer_queue, row.message_id).has_value(), stays);
    return has_run;
  }
};

TEST_F(TimerRaces, APolledTimerRunsOnlyIfItsRowIsUnchanged) {
  start();
  EXPECT_TRUE(runs_after([](WaitingMessage&) {}));
  EXPECT_FALSE(runs_after([](WaitingMessage& row) { row.message_id = new_uuid(); }));
  EXPECT_FALSE(runs_after([](WaitingMessage& row) { row.waits_for = WaitsFor::removal; }));
  EXPECT_FALSE(runs_after([](WaitingMessage& row) { ++row.attempts; }));
  EXPECT_FALSE(runs_after([](WaitingMessage& row) { row.due_at += 1min; }));
}

TEST_F(TimerRaces, EvenAQuickTimerKeepsOtherInstancesOffItsKey) {
  skip_attempts();
  start();
  during_next_step([&] { EXPECT_TRUE(has_attempt("a")); });
  EXPECT_TRUE(runs_after([](WaitingMessage&) {}));
}

}  // namespace
}  // namespace quadrille
