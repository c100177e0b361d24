#include "system/engine/ticket_system.hpp"

#include <random>

namespace quadrille {
namespace {

class FanOutItems : public TicketSystem {
 protected:
  void split(const std::string& ticket, const std::vector<std::string>& seats) {
    std::string list;
    for (const auto& seat : seats) list += (list.empty() ? "\"" : ", \"") + seat + "\"";
    ASSERT_EQ(post("Split", ticket, new_uuid(), 0, ", \"seats\": [" + list + "]").status, 201);
  }
  static std::vector<std::string> seats(int number, const std::string& script) {
    std::vector<std::string> all(number);
    for (int i = 0; i < number; ++i) all[i] = std::to_string(i) + " " + script;
    return all;
  }
  bool recorded(int events) {
    return eventually([&] { return count("events WHERE category = 'till'") == events; });
  }
  /// The ids in a column of the events that meet a condition, in the order in which they were recorded.
  std::vector<std::string> ids(const std::string& column, const std::string& where, const std::string& participant) {
    std::istringstream words(
        sql("SELECT string_agg(" + column + "::text, ' ' ORDER BY position) FROM quadrille.events WHERE " + where,
            participant));
    return {std::istream_iterator<std::string>(words), {}};
  }
};

TEST_F(FanOutItems, CallAtOnceAndHoldBackTheRestOfTheirStream) {
  start();
  split("a", seats(150, "Seat:call Seat:wait"));
  send("Withdraw", "a");
  ASSERT_TRUE(eventually([&] { return distinct_calls() == 150 && count("waiting") == 151; }));
  EXPECT_EQ(history("a"), "");
  EXPECT_EQ(count("waiting WHERE kind = 'item'"), 150);
  release();
  ASSERT_TRUE(recorded(151));
  EXPECT_EQ(sql("SELECT type FROM quadrille.events ORDER BY position DESC LIMIT 1"), "tickets.Refunded");
}

TEST_F(FanOutItems, AParkedOneHoldsUpNoOther) {
  start();
  auto all = seats(20, "plain");
  all[0] = all[15] = "Seat:park";
  split("a", all);
  ASSERT_TRUE(recorded(14)) << "the second item of the parked key waits, and so does what follows it";
  ASSERT_TRUE(eventually([&] { return count("waiting WHERE state = 4") == 1 && count("waiting") == 6; }));
  release();
  sql("UPDATE quadrille.waiting SET state = 1, attempts = 0, due_at = now() WHERE state = 4");
  ASSERT_TRUE(recorded(20));
  EXPECT_TRUE(eventually([&] { return count("waiting") == 0; }));
}

TEST_F(FanOutItems, AParkedOneHoldsUpNoOtherThatWasPendingWithIt) {
  start();
  int handled = 0;
  // The first fan-out is larger than a poll. The second one finds its step in batches.
  for (const int size : {150, 20}) {
    const auto ticket = std::to_string(size) + " Charge:park";
    auto all = seats(size, std::to_string(size));
    all[5] += " Seat:park";
    const auto before = count("waiting");
    send("Order", ticket);
    split(ticket, all);
    send("Withdraw", ticket);
    ASSERT_TRUE(eventually([&] { return count("waiting") == before + size + 2; }));
    sql("WITH discarded AS (DELETE FROM quadrille.waiting WHERE step = 'Charge' RETURNING *) INSERT INTO "
        "quadrille.applied (consumer, category, key, version) SELECT consumer, category, key, version FROM discarded");
    ASSERT_TRUE(recorded(handled += size - 1)) << count("events WHERE category = 'till'") << " of " << handled;
    EXPECT_TRUE(eventually([&] { return count("waiting WHERE state = 3 AND key = '" + ticket + "'") == 1; }))
        << "the event after the items rests until they are handled";
  }
  EXPECT_EQ(count("events WHERE type = 'tickets.Refunded'"), 0);
  release();
  sql("UPDATE quadrille.waiting SET state = 1, attempts = 0, due_at = now() WHERE state = 4");
  EXPECT_TRUE(recorded(handled + 4));
}

TEST_F(FanOutItems, OneWhoseKeyIsTooLongForAnIndexIsParkedAlone) {
  start();
  auto all = seats(4, "plain");
  while (all[1].size() < 4000) all[1] += new_uuid();  // random, because PostgreSQL compresses what it indexes
  split("a", all);
  ASSERT_TRUE(recorded(3));
  EXPECT_TRUE(eventually([&] { return count("waiting WHERE state = 4") == 1 && count("attempts") == 0; }));
}

TEST_F(FanOutItems, AVersionThatFindsAnotherKeyLeavesARunningOneAlone) {
  start();
  split("a", seats(4, "Seat:call Seat:wait"));
  ASSERT_TRUE(called(4));
  std::ofstream(folder_.path() / "renamed") << "yes";
  system_->start("till", 1);
  ASSERT_TRUE(eventually([&] { return metric("jobs_queued", "", 1) == 4; }));
  release();
  ASSERT_TRUE(recorded(4));
  ASSERT_TRUE(eventually([&] { return metric("jobs_queued", "", 1) == 0; }));
  EXPECT_EQ(calls().size(), 4U) << distinct_calls() << " idempotency keys";
}

/// Each Split is a saga of its own on the stream `a`. The seat of the first two is the key on which Charge is calling.
TEST_F(FanOutItems, MessagesThatWaitForARunningCallHoldUpNoOtherSaga) {
  start();
  const std::string calling = "Charge:call Charge:wait";
  send("Order", calling);
  ASSERT_TRUE(called(1));
  for (const auto& seat : {calling, calling, std::string("other")}) split("a", {seat});
  ASSERT_TRUE(eventually([&] { return history("other") == "Seated"; }));
  EXPECT_EQ(history(calling), "");
  EXPECT_EQ(count("waiting WHERE kind = 'follower'"), 1) << "the second item of a key follows the first";
  EXPECT_EQ(count("waiting WHERE kind IN ('item', 'aside')"), 1);
  release();
  ASSERT_TRUE(recorded(4));
  auto sent = ids("id", "key = 'a'", "desk");
  std::ranges::rotate(sent, sent.end() - 1);
  EXPECT_EQ(ids("causation_id", "type = 'tickets.Seated'", "till"), sent);
}

TEST_F(FanOutItems, OneThatWaitsForARunningCallHoldsUpNoOtherSaga) {
  start();
  const std::string calling = "Charge:call Charge:wait";
  send("Order", calling);
  ASSERT_TRUE(called(1));
  split("a", {calling, "sibling"});
  split("a", {"other"});
  ASSERT_TRUE(eventually([&] { return history("other") == "Seated" && history("sibling") == "Seated"; }));
  release();
  ASSERT_TRUE(recorded(4));
  EXPECT_EQ(history(calling), "Charged Seated");
}

TEST_F(FanOutItems, HoldBackTheirStreamAlsoWhileAnotherSagaWaitsForACall) {
  start();
  const std::string calling = "Charge:call Charge:wait";
  send("Order", calling);
  ASSERT_TRUE(called(1));
  split("a", {calling});
  ASSERT_TRUE(eventually([&] { return count("waiting WHERE kind = 'aside'") == 1; }));
  const std::string slow = "Seat:call Seat:linger";
  split("a", {slow, slow});
  send("Withdraw", "a");
  ASSERT_TRUE(recorded(3));
  EXPECT_EQ(sql("SELECT type FROM quadrille.events ORDER BY position DESC LIMIT 1"), "tickets.Refunded");
  release();
  EXPECT_TRUE(recorded(5));
}

TEST_F(FanOutItems, KeepTheOrderOfEachKeyThroughAKillAndOnTwoInstances) {
  start({{"QUADRILLE_LEASE_TIME", "3s"}});
  system_->start("till", 1);
  std::mt19937 random(41);
  const std::array scripts{"plain", "Seat:call", "Seat:call Seat:pause", "Seat:write", "Seat:call Seat:write"};
  constexpr int rounds = 8;
  std::vector<std::string> keys;  // of the events of the stream, in its order; empty for one that is no item
  for (int round = 0; round < rounds; ++round) {
    std::vector<std::string> all(2 + random() % 25);
    for (auto& seat : all) {
      const auto number = random() % 40;
      seat = keys.emplace_back(std::to_string(number) + " " + scripts.at(number % scripts.size()));
    }
    split("a", all);
    if (round % 3 == 0) continue;
    send("Withdraw", "a");
    keys.emplace_back();
  }
  ASSERT_TRUE(called(10));
  system_->process("till").kill();
  system_->start("till");
  ASSERT_TRUE(embedded::await([&] { return count("events WHERE category = 'till'") == std::ssize(keys); },
                              std::chrono::minutes(3)));

  const auto sent = ids("id", "key = 'a'", "desk");
  const auto handled = ids("causation_id", "category = 'till'", "till");
  ASSERT_TRUE(std::ranges::is_permutation(sent, handled));
  const auto place = [&](std::size_t event) { return std::ranges::find(handled, sent.at(event)) - handled.begin(); };
  for (std::size_t later = 0; later < keys.size(); ++later)
    for (std::size_t earlier = 0; earlier < later; ++earlier)
      if (keys[earlier] == keys[later]) {
        ASSERT_LT(place(earlier), place(later)) << earlier << " and " << later;
      }
  // A batch appends its events in the order of their keys, so across keys only the commits have an order.
  const auto commits = ids("tx", "category = 'till'", "till");
  const auto commit_of = [&](std::size_t event) { return std::ranges::find(commits, commits.at(place(event))); };
  // An item can wait for the call of an earlier one on its seat, and later items of its saga or seat then wait with it.
  // A withdrawal is another saga, so it passes these.
  const auto sagas = ids("saga_id", "key = 'a'", "desk");
  std::vector<bool> may_wait(keys.size());
  for (std::size_t later = 0; later < keys.size(); ++later)
    for (std::size_t earlier = 0; earlier < later; ++earlier) {
      const bool is_same_seat = keys[earlier] == keys[later];
      const bool follows = may_wait[earlier] && (is_same_seat || sagas[earlier] == sagas[later]);
      if (follows || (is_same_seat && keys[later].contains("call"))) may_wait[later] = true;
    }
  for (std::size_t later = 0; later < keys.size(); ++later)
    for (std::size_t earlier = 0; earlier < later; ++earlier)
      if (keys[earlier].empty() || (keys[later].empty() && !may_wait[earlier])) {
        ASSERT_LE(commit_of(earlier), commit_of(later)) << earlier << " and " << later;
      }
}

}  // namespace
}  // namespace quadrille
