// What a store expects its polls to find.
#include "adapters/postgres/own_tables.hpp"
#include "core/uuid.hpp"
#include "postgres/survey.hpp"
#include "support/happened.hpp"

namespace quadrille::postgres {
namespace {

using namespace std::chrono_literals;

class Outlooks : public OwnTables {
 protected:
  void commit(const std::function<void(Transaction&)>& work) {
    const auto transaction = store_->begin();
    work(*transaction);
    transaction->commit();
  }
  /// Of a survey that has begun after this call, and is still valid.
  Outlook surveyed() {
    Outlook outlook;
    EXPECT_TRUE(eventually([&] { return survey_.run(pool_) && (outlook = survey_.outlook()).first_in_outbox > 0; }));
    return outlook;
  }

  Pool pool_{settings_};
  Survey survey_;
  const TimePoint now_ = std::chrono::floor<std::chrono::seconds>(store_->now());
};

TEST_F(Outlooks, ShowOwnCommitsAtOnceAndOthersAfterASurvey) {
  constexpr auto never = TimePoint::max();
  const auto or_expired = [](TimePoint time) { return ::testing::AnyOf(time, TimePoint{}); };
  EXPECT_THAT(surveyed(), ::testing::FieldsAre(never, never, false, 1U, false, never));
  ASSERT_TRUE(eventually([&] { return store_->survey() >= now_ && store_->outlook().next_timer == never; }));
  Deadline timer{.id = new_uuid(), .step = "Late", .key = "a", .saga_id = "saga", .due_at = now_ + 2h};
  const Deadline later{.id = new_uuid(), .step = "Later", .due_at = now_ + 5h};
  for (const auto& write : std::vector<std::function<void(Deadlines&)>>{
           [&](Deadlines& all) { all.arm(std::vector{timer, later}); },
           [&](Deadlines& all) { all.change(std::vector{TimerChange{"Late", "a", "", "", timer.due_at}}); },
           [&](Deadlines& all) { EXPECT_EQ(all.hurry("saga", "Late", timer.due_at).size(), 1U); }}) {
    commit([&](Transaction& transaction) { write(transaction.deadlines()); });
    EXPECT_THAT(store_->outlook().next_timer, or_expired(timer.due_at));
    EXPECT_THAT(store_->outlook().next_pending, or_expired(never));
    EXPECT_EQ(surveyed().next_timer, timer.due_at);
    timer.due_at -= 2h;
  }
  EXPECT_EQ(store_->begin()->deadlines().take_due(now_, 9, std::vector<std::string>{"Late"}).size(), 1U);

  for (const auto& [state, due] :
       {std::pair{Waiting::retry, now_ + 1h}, {Waiting::parked, never}, {Waiting::gap, TimePoint{}}}) {
    const WaitingMessage message{.message_id = "a", .stream = {"thing", "a"}, .state = state, .due_at = now_ + 1h};
    commit([&](Transaction& transaction) { transaction.pending().put_waiting("tester", std::span(&message, 1)); });
    EXPECT_EQ(store_->outlook().next_pending, TimePoint{});
    EXPECT_EQ(surveyed().next_pending, due);
  }

  const auto late = store_->begin();
  late->events().append({support::happened("late", 1)});
  commit([](Transaction& transaction) { transaction.events().append({support::happened("early", 1)}); });
  for (int i = 0; i < 2; ++i) EXPECT_EQ(surveyed().first_in_outbox, 1U) << "it is not committed yet";
  late->commit();
  EXPECT_TRUE(surveyed().has_outbox);
  for (const std::uint64_t first : {2U, 3U}) {
    commit(
        [&](Transaction& transaction) { EXPECT_EQ(transaction.outbox().remove(std::vector{first - 1}).size(), 1U); });
    EXPECT_TRUE(eventually([&] { return surveyed().first_in_outbox == first; })) << first;
  }
  survey_.note({.is_elsewhere = true});
  EXPECT_THAT(surveyed(), ::testing::FieldsAre(now_ - 2h, TimePoint{}, false, 3U, false, never));

  store_->survey();
  EXPECT_TRUE(store_->await_ring(0ms)) << "another process may have rung before this one listened";
  EXPECT_THAT(store_->outlook(),
              ::testing::AnyOf(::testing::Field(&Outlook::unseen_timer, ::testing::Le(store_->now() - 1min)),
                               ::testing::Field(&Outlook::first_in_outbox, 0U)));
}

}  // namespace
}  // namespace quadrille::postgres
