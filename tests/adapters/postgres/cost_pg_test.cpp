// What polls and reads cost: the survey, dead rows, and large events.
#include "core/uuid.hpp"
#include "ports/history_store.hpp"
#include "postgres/postgres_store.hpp"
#include "support/eventually.hpp"
#include "support/happened.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

namespace quadrille {
namespace {

class StoreCost : public ::testing::Test {
 protected:
  static void commit(Store& store, const std::function<void(Transaction&)>& work) {
    const auto transaction = store.begin();
    work(*transaction);
    transaction->commit();
  }
  static void arm(Store& store, TimePoint due_at) {
    commit(store, [&](Transaction& transaction) {
      transaction.deadlines().arm(std::vector<Deadline>{{.id = new_uuid(), .step = "Late", .due_at = due_at}});
    });
  }
  void append(const std::string& key, std::uint64_t count, std::size_t bytes = 1) {
    std::vector<Event> events;
    while (events.size() < count)
      events.emplace_back(support::happened(key, events.size() + 1)).payload.assign(bytes, 'x');
    commit(*store_, [&](Transaction& transaction) { transaction.events().append(events); });
  }
  bool surveys_until(const std::function<bool(const Outlook&)>& holds) {
    return eventually([&] {
      store_->survey();
      return holds(store_->outlook());
    });
  }

  support::TemporaryDatabase database_;
  std::unique_ptr<Store> store_ = postgres::connect({.url = database_.service_url()});
  std::unique_ptr<Store> other_ = postgres::connect({.url = database_.service_url()});
  const TimePoint now_ = std::chrono::floor<std::chrono::seconds>(store_->now());
  const std::vector<std::string> steps_{"Late"};
};

TEST_F(StoreCost, TimerOfAnotherProcessIsFoundWithoutASurvey) {
  store_->await_ring({});  // begins to listen
  ASSERT_TRUE(surveys_until([](const Outlook& outlook) { return outlook.timers_from() == TimePoint::max(); }));
  const auto due_at = store_->now();
  arm(*other_, due_at);
  other_->ring();
  ASSERT_TRUE(eventually([&] { return store_->await_ring(std::chrono::milliseconds(10)); }));
  EXPECT_LE(store_->outlook().timers_from(), due_at);
  EXPECT_EQ(store_->begin()->deadlines().take_due(due_at + std::chrono::seconds(1), 10, steps_).size(), 1U);
}

TEST_F(StoreCost, ListsAndSkippedStreamsReadNoPayloads) {
  append("rejected", 600, 20'000);
  append("behind", 2);
  const auto transaction = store_->begin();
  const auto entries = transaction->outbox().oldest_except(std::vector<StreamName>{{"thing", "rejected"}}, 500);
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_EQ(entries[0].event.version, 1U);
  auto& pending = transaction->pending();
  for (const auto* id : {"a", "b", "c"})
    pending.put_waiting("tester", std::vector<WaitingMessage>{
                                      {.message_id = id, .message = {"subject", {}, std::string(1'000'000, 'x')}}});
  EXPECT_EQ(pending.list("tester", {}, 9).at(2).message.payload.size(), 0U);
  EXPECT_EQ(pending.look("tester", {}, 9).size(), 2U);
}

TEST_F(StoreCost, OutboxPollFindsAnEntryThatCommitsLate) {
  const auto late = other_->begin();
  late->events().append({support::happened("late", 1)});
  append("early", 1);
  for (int i = 0; i < 3; ++i)
    ASSERT_TRUE(surveys_until([](const Outlook& outlook) { return outlook.first_in_outbox > 0; }));
  late->commit();
  EXPECT_EQ(store_->begin()->outbox().oldest(10).size(), 2U);
}

TEST_F(StoreCost, PollsSkipTheDeadRowsOfAnOldSnapshot) {
  append("a", 1000);
  for (int i = 0; i < 100; ++i) arm(*store_, now_ - std::chrono::minutes(1));
  pqxx::connection backup(database_.owner_url());
  pqxx::transaction<pqxx::isolation_level::repeatable_read> snapshot(backup);
  snapshot.exec("SELECT 1");
  commit(*store_, [](Transaction& transaction) {
    transaction.sql("DELETE FROM quadrille.outbox", {});
    transaction.sql("DELETE FROM quadrille.deadlines", {});
  });
  const auto entries_read = [&] {
    const auto transaction = store_->begin();
    const auto count = [&] {
      return std::stol(transaction
                           ->sql("SELECT sum(pg_stat_get_xact_tuples_returned(indexrelid)) FROM pg_index WHERE "
                                 "indrelid IN ('quadrille.outbox'::regclass, 'quadrille.deadlines'::regclass)",
                                 {})
                           .at(0)
                           .at(0)
                           .value_or(""));
    };
    const auto before = count();
    EXPECT_TRUE(transaction->outbox().oldest(10).empty());
    EXPECT_TRUE(transaction->deadlines().take_due(now_, 10, steps_).empty());
    return count() - before;
  };
  EXPECT_GE(entries_read(), 1100);
  EXPECT_TRUE(surveys_until([&](const Outlook&) { return entries_read() == 0; }));
}

TEST_F(StoreCost, ReadsAreBoundedAndTheirPagesAreComplete) {
  const std::map<std::string, std::pair<std::uint64_t, std::size_t>> sizes{
      {"a", {100, 100'000}}, {"b", {1000, 1}}, {"c", {501, 0}}};
  std::vector<StreamRest> streams;
  for (const auto& [key, size] : sizes) {
    append(key, size.first, size.second);
    streams.push_back({{"thing", key}});
  }
  const auto transaction = store_->begin();
  for (const auto* shape : {"", "shape"}) {
    std::size_t events = 0;
    for (const auto& [stream, page] : transaction->events().load_page(streams, shape)) {
      events += page.events.size();
      EXPECT_TRUE(page.has_more);
    }
    EXPECT_EQ(events, 20U);
    auto whole = transaction->events().load_rest(streams, shape);
    for (const auto& [stream, after] : streams) {
      std::uint64_t version = 0;
      for (const auto& event : whole[stream].events) ASSERT_EQ(event.version, ++version);
      EXPECT_EQ(version, sizes.at(stream.key).first);
    }
  }
  EXPECT_EQ(transaction->events().read_all({}, 500).size(), 20U);
  std::size_t pages = 0;
  std::size_t rows = 0;
  HistoryStore::read_pages(
      [&](std::uint64_t after) {
        ++pages;
        return transaction->history()->stream_events(streams[0].stream, after);
      },
      [&](Event&) { ++rows; });
  EXPECT_EQ(rows, 100U);
  EXPECT_GE(pages, 5U);
  const auto entries = transaction->outbox().oldest(500);
  EXPECT_LT(entries.size(), 100U);
  EXPECT_TRUE(Outbox::is_full(entries, 500));
}

TEST_F(StoreCost, ConnectionThatLosesItsPreparedStatementsIsReplaced) {
  store_->begin()->sql("DEALLOCATE ALL", {});
  EXPECT_TRUE(store_->begin()->outbox().oldest(1).empty());
}

}  // namespace
}  // namespace quadrille
