#include "unit/runtime/race_bench.hpp"

namespace quadrille {
namespace {

using namespace std::chrono_literals;

/// Authorize and Void each make one call.
class CallRaces : public RaceBench {
 protected:
  CallRaces() {
    payment_.effects = [this](Step& step) {
      step.call("request",
                [this](const std::string& key) {
                  EXPECT_TRUE(has_attempt("a"));
                  sent_.push_back(key);
                },
                {.keeps_keys = std::chrono::hours(6)});
    };
  }
  /// Stores the call of Authorize, as another run does.
  void other_run_records(CallRecord::Stage stage, const std::optional<std::string>& job = {}) {
    const CallRecord call{.saga_id = order_.saga_id,
                          .name = key_,
                          .identity = key_,
                          .step = "Authorize",
                          .aggregate = "a",
                          .job = job.value_or(order_.id),
                          .position = 1,
                          .request = "request",
                          .stage = stage,
                          .started_at = clock_.now() - 1s,
                          .expires_at = clock_.now() + 1h,
                          .first_sent_at = clock_.now() - 1s};
    commit([&](Transaction& other) { other.calls().put(std::span(&call, 1)); });
  }
  void freeze_and_lose_key() {
    virtual_clock_.sleep(1s);
    other_instance_takes_key("a");
  }
  void expect_run_without_call() {
    run({delivery(order_)});
    EXPECT_EQ(payment_.calls, 1);
    EXPECT_EQ(sent_, Names{});
  }
  std::size_t records() { return store_.begin()->calls().of_saga(order_.saga_id, "", "").size(); }

  const Event order_ = placed("a");
  const std::string key_ = name_uuid("payment\nsaga-a\nAuthorize:do\n" + order_.id + "\nrequest");
  Names sent_;
};

// Another release, or a run on a restored database, has to arrive at the same keys.
TEST_F(CallRaces, EveryRunDerivesTheSameKeys) {
  start();
  run({delivery(order_), delivery(refused("a"))});
  EXPECT_EQ(sent_, (Names{key_, name_uuid("payment\nsaga-a\nVoid:undo\na\nrequest")}));
}

TEST_F(CallRaces, AQuickStepReservesItsKeyBeforeItsFirstCall) {
  skip_attempts();
  start();
  run({delivery(order_)});
  EXPECT_EQ(sent_, Names{key_});
}

TEST_F(CallRaces, ACallThatAnotherRunHasBegunIsNotSent) {
  start();
  during_next_step([&] { other_run_records(CallRecord::Stage::pending); });
  expect_run_without_call();
}

TEST_F(CallRaces, ACallThatAnotherRunHasCommittedGetsNoNewKey) {
  start();
  during_next_step([&] { other_run_records(CallRecord::Stage::concluded); });
  expect_run_without_call();
}

TEST_F(CallRaces, AnInterruptedCallThatAnotherRunHasEndedIsNotResent) {
  start();
  other_run_records(CallRecord::Stage::pending);
  during_next_step([&] { other_run_records(CallRecord::Stage::abandoned, "another job"); });
  expect_run_without_call();
}

TEST_F(CallRaces, ASlowCallStaysOpenAlthoughItsOwnTransactionHasClaimedItsMessage) {
  payment_.effects = [this](Step& step) {
    step.call("request",
              [this](const std::string&) {
                virtual_clock_.sleep(1min);
                throw Unknown("request");
              },
              {.keeps_keys = std::chrono::hours(6)});
  };
  start();
  run({delivery(order_)});
  EXPECT_TRUE(store_.begin()->calls().of_saga(order_.saga_id, "", "").at(0).is_open());
}

TEST_F(CallRaces, ACallWithinACallIsNotSent) {
  payment_.effects = [inner = payment_.effects](Step& step) {
    step.call("outer", [&](const std::string&) { inner(step); }, {.keeps_keys = std::chrono::hours(6)});
  };
  start();
  expect_run_without_call();
}

TEST_F(CallRaces, ARunThatHasLostItsKeyRecordsNoCall) {
  start();
  during_next_step([&] { freeze_and_lose_key(); });
  expect_run_without_call();
  EXPECT_EQ(records(), 0U);
}

TEST_F(CallRaces, ARunThatLosesItsKeyWhileItRecordsACallDoesNotSendIt) {
  start();
  store_.on_moment([this, is_lost = false](memory::MemoryStore::Moment moment) mutable {
    if (moment == memory::MemoryStore::Moment::after_commit && payment_.calls > 0 && !std::exchange(is_lost, true))
      freeze_and_lose_key();
  });
  expect_run_without_call();
  EXPECT_EQ(records(), 1U);
}

}  // namespace
}  // namespace quadrille
