// Past events that an operator hands to a running read model.
#include "order_board.steps.hpp"
#include "runtime/control/history_query.hpp"
#include "support/deployment/asker.hpp"
#include "support/payment_bench.hpp"

#include <gmock/gmock.h>

namespace quadrille {
namespace {

struct NotingBoard final : order_board::steps::Board {
  void note(const ::shop::order::v1::OrderPlaced& placed, Step&) override {
    if (placed.order_id() == "bad") throw Error(Disposition::park, "never");
    const std::scoped_lock lock(mutex);
    noted.insert(placed.order_id());
  }
  std::mutex mutex;
  std::set<std::string> noted;
};

class Backfilling : public PaymentBench {
 protected:
  control::v1::Answer fill(const std::string& participant, const std::vector<Event>& events) {
    control::v1::Ask ask;
    ask.set_who("ada");
    ask.set_why("ticket 7");
    for (const auto& one : events) *ask.mutable_backfill()->add_event() = runtime::to_wire(one);
    return asking::Asker(broker_).ask(participant, ask, std::chrono::seconds(60));
  }
};

TEST_F(Backfilling, RunsEachSubscribedEventOnceAndCountsTheOthers) {
  NotingBoard board;
  const runtime::Part board_part(board);
  const runtime::Service running(board_part, edge_, store_, source_, broker_, clock_, log_, instruments_, *this,
                                 settings_);
  // Repeats the request as the tool does, and returns how many events were started.
  const auto fill_until = [&](const std::vector<Event>& events, unsigned unfinished, unsigned stuck, unsigned dropped) {
    unsigned started = 0;
    control::v1::BackfillState state;
    EXPECT_TRUE(eventually([&] {
      state = fill("board", events).backfill();
      started += state.started();
      return state.unfinished() == unfinished && state.stuck() == stuck && state.dropped() == dropped;
    })) << state.ShortDebugString();
    return started;
  };
  const std::vector first{placed("a"), confirmed("a", 2), refused("a"), placed("b")};
  EXPECT_EQ(fill_until(first, 0, 0, 0), 3U);
  EXPECT_EQ(fill_until(first, 0, 0, 0), 0U);
  const auto audit = store_.begin()->audit().newest(9);
  ASSERT_EQ(audit.size(), 1U);
  EXPECT_EQ(std::tie(audit[0].who, audit[0].act, audit[0].consumer, audit[0].why),
            std::tuple("ada", "fill", "board", "ticket 7"));

  const std::vector second{placed("bad"), placed("dropped"), confirmed("early", 2), placed("c")};
  const auto late = placed("late", 2);
  const WaitingMessage gap{.message_id = late.id,
                           .stream = late.stream,
                           .version = 2,
                           .state = Waiting::parked,
                           .stuck = true,
                           .message = to_message(late),
                           .waits_for = WaitsFor::gap};
  auto transaction = store_.begin();
  const std::vector<Inbox::Key> heard{{second[1].id, second[1].recorded_at}, {late.id, late.recorded_at}};
  static_cast<void>(transaction->inbox().claim("board", heard));
  transaction->pending().put_waiting("board", std::span(&gap, 1));
  transaction->commit();
  transaction.reset();
  EXPECT_EQ(fill_until(second, 2, 1, 1), 3U);
  EXPECT_EQ(fill_until(second, 2, 1, 1), 0U);
  EXPECT_EQ(fill_until({confirmed("late", 1), late}, 0, 0, 0), 1U) << "an event that was parked for its gap is retried";
  const std::scoped_lock lock(board.mutex);
  EXPECT_THAT(board.noted, ::testing::ElementsAre("a", "b", "c", "late"));
}

TEST_F(Backfilling, IsRefusedByAParticipantThatTakesOnlyNewEvents) {
  start();
  EXPECT_THAT(fill("payment", {placed("a")}).failure().text(), ::testing::StartsWith("it takes only new events;"));
  EXPECT_EQ(payment_.calls, 0);
}

}  // namespace
}  // namespace quadrille
