// Which pending messages a poll submits, and which it puts off or takes back.
#include "runtime/pending/waiting_room.hpp"

#include "runtime/inbox/beginning.hpp"
#include "support/scripted_broker.hpp"
#include "unit/runtime/engine_bench.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quadrille::scripted {
namespace {

class Polls : public EngineBench {
 protected:
  using Share = runtime::WaitingRoom::Share;

  ~Polls() override { engine_.reset(); }  // its jobs refer to the room

  runtime::WaitingRoom& room() {
    if (!room_)
      room_ = std::make_unique<runtime::WaitingRoom>(engine(), beginning_, retry_,
                                                     runtime::WaitingRoom::JobMakers{.notices = [](auto&, const auto&) {
                                                       return std::vector<runtime::JobPtr>();
                                                     }});
    return *room_;
  }
  void poll() {
    static_cast<void>(room().poll(Share::all));
    engine().drain();
  }
  WaitingMessage row_of(const Event& event) {
    return {.message_id = event.id,
            .stream = event.stream,
            .version = event.version,
            .state = Waiting::behind,
            .due_at = clock_.now(),
            .step = "Charge",
            .first_failed_at = clock_.now(),
            .message = to_message(event)};
  }
  /// The versions that a new instance submits of a stream's five messages.
  std::string submitted(const std::function<void(WaitingMessage&)>& change, Share share = Share::all) {
    engine_.reset();
    room_.reset();
    Texts ids;
    for (std::uint64_t version = 1; version <= 5; ++version) {
      auto row = row_of(opened("a", version));
      change(row);
      store(row);
      ids.push_back(row.message_id);
    }
    const bool has_found_work = room().poll(share);
    std::string versions;
    for (const auto& [id, step] : room().polled().snapshot()) versions += id.back();
    EXPECT_EQ(has_found_work, !versions.empty());
    EXPECT_FALSE(room().poll(share)) << "nothing is submitted twice";
    commit([&](Transaction& other) { other.pending().remove_waiting("kiosk", ids); });
    return versions;
  }

  support::ScriptedBroker broker_;
  runtime::Beginning beginning_{*part_, store_, broker_, log_, 1};
  std::unique_ptr<runtime::WaitingRoom> room_;
};

TEST_F(Polls, SubmitTheBacklogOfAStreamUpToAGapOrAMessageThatHasFailed) {
  EXPECT_EQ(submitted([](auto&) {}), "12345");
  EXPECT_EQ(submitted([](auto& row) { row.attempts = row.version == 1 ? 1 : 0; }), "1");
  EXPECT_EQ(submitted([](auto& row) { row.stuck = row.version == 1; }), "1");
  EXPECT_EQ(submitted([](auto& row) { row.attempts = row.version == 3 ? 1 : 0; }), "12");
  EXPECT_EQ(submitted([](auto& row) { row.stuck = row.version == 4; }), "123");
  EXPECT_EQ(submitted([](auto& row) { row.version += row.version > 2 ? 1 : 0; }), "12");
}

TEST_F(Polls, SubmitNoMoreThanABatchAndTheirShareOfARate) {
  const auto unchanged = [](auto&) {};
  EXPECT_EQ(submitted(unchanged, Share::none), "");
  settings_.batch = 4;
  EXPECT_EQ(submitted(unchanged, Share::unlimited), "1234");
  settings_.step_limits["Charge"].rate = 2;
  EXPECT_EQ(submitted(unchanged, Share::unlimited), "123");
  EXPECT_EQ(submitted([](auto& row) { row.step.clear(); }), "123") << "the type of the event names the step";
  settings_.step_limits["Charge"].total_rate = 100;
  EXPECT_EQ(submitted(unchanged), "123");
  EXPECT_EQ(submitted(unchanged, Share::unlimited), "");
}

TEST_F(Polls, RunAMessageUnderAnAttemptIfItMayHaveEndedAProcess) {
  settings_.tuning.trial_runs = 0;
  settings_.tuning.finishes_in_time = [] { return false; };
  const auto has_attempt = [this](const std::string& sale, const std::function<void(WaitingMessage&)>& change) {
    auto row = row_of(opened(sale));
    change(row);
    store(row);
    bool has_one = false;
    kiosk_.on_charge = [&](Step&) { return (has_one = !attempt(sale).job.empty()); };
    poll();
    EXPECT_EQ(kiosk_.charged.back(), sale);
    return has_one;
  };
  EXPECT_TRUE(has_attempt("from before the start", [](auto&) {}));
  pass(1ms);
  EXPECT_FALSE(has_attempt("new", [](auto&) {}));
  EXPECT_TRUE(has_attempt("tried", [](auto& row) { row.attempts = 1; }));
  EXPECT_TRUE(has_attempt("stuck", [](auto& row) { row.stuck = true; }));
}

TEST_F(Polls, ParkAMessageAfterAGapOnceTheBrokerHasNothingOlder) {
  commit([&](Transaction& other) { other.versions().set_applied("kiosk", {{part_->stream_of("a"), 1}}); });
  store(row_of(opened("a", 3)));
  const auto is_put_off_for = [this](std::chrono::seconds time) {
    const auto row = pending("a@3");
    return row.state == Waiting::gap && row.waits_for == WaitsFor::gap && row.due_at == clock_.now() + time;
  };
  pass(59s);
  poll();
  EXPECT_TRUE(is_put_off_for(1s));
  EXPECT_EQ(logged("still waiting for an older version"), 0);
  pass(1s);
  poll();
  EXPECT_TRUE(is_put_off_for(60s));
  EXPECT_EQ(logged("still waiting for an older version"), 1);

  broker_.report = [](auto names) { return std::vector<ConsumerProgress>{{.name = names[0]}}; };
  pass(60s);
  poll();
  const auto parked = pending("a@3");
  EXPECT_EQ(parked.state, Waiting::parked);
  EXPECT_EQ(parked.waits_for, WaitsFor::gap);
  EXPECT_EQ(parked.reason_class, ReasonClass::contract);
  EXPECT_EQ(parked.reason, "version 3 of stream " + parked.stream.text() +
                               " arrived before an earlier version, which did not arrive within 60000 ms");
  EXPECT_EQ(kiosk_.charged, Texts());
}

TEST_F(Polls, TakeBackWhatHoldsUpAStreamWhileAnotherInstanceCallsForItsAggregate) {
  std::vector<KeyLocks::Attempt> attempts;
  for (const std::string sale : {"polled", "delivered", "without call", "own stream", "own call"}) {
    attempts.push_back({sale, "another job", "other", 1, clock_.now() + 1h});
    auto call = open_call("Charge", sale);
    if (sale == "own call") call.job = "box@1";
    if (sale != "without call") store(call);
  }
  commit([&](Transaction& other) {
    static_cast<void>(other.leases().acquire(Texts{"instance/other"}, "other", 1h));
    other.key_locks().begin(attempts);
  });
  store(row_of(opened("polled", 1, "basket")));
  poll();
  const auto delivered = opened("delivered", 1, "crate");
  run({delivery(delivered), delivery(opened("without call", 1, "bag")), delivery(opened("own stream")),
       delivery(opened("own call", 1, "box"))});
  const auto withdrawn_after = [this](std::chrono::milliseconds time) {
    pass(time);
    Texts ids;
    for (const auto& one : room().withdraw_waiting_for_calls()) ids.push_back(one->about.id);
    return ids;
  };
  EXPECT_EQ(withdrawn_after(1s), Texts()) << "it takes two looks";
  EXPECT_EQ(withdrawn_after(999ms), Texts());
  EXPECT_EQ(withdrawn_after(1ms), Texts{"crate@1"});
  poll();
  const auto aside = pending("basket@1");
  EXPECT_EQ(aside.kind, PendingKind::aside);
  EXPECT_EQ(aside.waits_for, WaitsFor::call);

  // The next look forgets the wait, so the message runs as soon as the call has ended.
  EXPECT_EQ(withdrawn_after(1s), Texts());
  auto call = open_call("Charge", "delivered", CallStatus::State::answered);
  call.stage = CallRecord::Stage::concluded;
  store(call);
  commit([&](Transaction& other) { other.key_locks().end(std::span(attempts).subspan(1, 1)); });
  store(row_of(delivered));
  poll();
  EXPECT_EQ(kiosk_.charged, Texts{"delivered"});
}

}  // namespace
}  // namespace quadrille::scripted
