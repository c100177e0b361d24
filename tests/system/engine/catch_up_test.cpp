// A participant that was away, and a rate for all instances.
#include "system/engine/ticket_system.hpp"

namespace quadrille {
namespace {

class CatchingUp : public TicketSystem {
 protected:
  void stop_till() { system_->process("till").kill(); }
  void await_published() {
    ASSERT_TRUE(eventually([&] { return count("outbox", "desk") == 0; }));
  }
};

TEST_F(CatchingUp, ATimerWaitsForTheMessagesThatWereInTheBroker) {
  start({{"QUADRILLE_LEASE_TIME", "3s"}});
  send("Open", "a");
  stop_till();
  order(30);
  send("Withdraw", "a");
  await_published();
  fire_timers();
  system_->start("till");
  ASSERT_TRUE(eventually([&] { return count("events WHERE key = 'a'") == 3; }));
  EXPECT_EQ(history("a"), "Opened Refunded Expired");
}

TEST_F(CatchingUp, ATimerWaitsForAStepThatHasPostponedItsCall) {
  start({{"QUADRILLE_LEASE_TIME", "3s"}});
  const std::string ticket = "a Charge:refused";
  release();
  send("Open", ticket);
  stop_till();
  send("Order", ticket);
  await_published();
  std::this_thread::sleep_for(std::chrono::seconds(2));  // a fresh trigger does not wait
  fire_timers();
  system_->start("till");
  ASSERT_TRUE(eventually([&] { return count("events WHERE category = 'till'") == 3; }));
  EXPECT_EQ(history(ticket), "Opened Charged Expired");
}

TEST_F(CatchingUp, ATimerWaitsForTheMessagesOfAnInstanceThatHasDied) {
  start({{"QUADRILLE_LEASE_TIME", "6s"}});
  system_->start("till", 1);
  ASSERT_TRUE(eventually([&] { return metric("lanes_held", "", 1) >= 0; }));
  send("Open", "a");
  ASSERT_TRUE(eventually([&] { return count("outbox") == 0; }));
  system_->process("till", metric("lanes_held") == 1 ? 0 : 1).kill();
  send("Withdraw", "a");
  await_published();
  fire_timers();
  ASSERT_TRUE(eventually([&] { return count("events WHERE key = 'a'") == 3; }));
  EXPECT_EQ(history("a"), "Opened Refunded Expired");
}

TEST_F(CatchingUp, TimersWaitForAMessageBehindAStepLimitAndOthersPass) {
  start({{"QUADRILLE_STEP_LIMIT", "Seat.concurrency=1,Seat.timeout=1h"}});
  send("Open", "other");
  ASSERT_EQ(post("Split", "a", new_uuid(), 0, R"(, "seats": ["1 Seat:wait", "2 Seat:wait"])").status, 201);
  ASSERT_TRUE(eventually([&] { return count("waiting") == 2; }));
  const auto saga = sql("SELECT min(saga_id) FROM quadrille.events", "desk");
  // These are more than one sweep reads. They are older than the messages, as after a late import.
  sql("INSERT INTO quadrille.deadlines (id, step, key, saga_id, causation_id, hops, traceparent, due_at) "
      "SELECT gen_random_uuid(), 'Expire', 'held ' || n, '" +
      saga + "', gen_random_uuid(), 1, '', now() - interval '1 minute' FROM generate_series(1, 1300) AS n");
  sql("UPDATE quadrille.deadlines SET due_at = now() WHERE key = 'other'");
  ASSERT_TRUE(eventually([&] { return history("other") == "Opened Expired"; }));
  EXPECT_EQ(count("events WHERE type = 'tickets.Expired'"), 1);

  sql("DELETE FROM quadrille.waiting WHERE kind = 'timer' AND aggregate <> 'held 1'");
  release();
  ASSERT_TRUE(eventually([&] { return history("held 1") == "Expired"; }));
  EXPECT_EQ(sql("SELECT type FROM quadrille.events ORDER BY position DESC LIMIT 1"), "tickets.Expired");
  EXPECT_EQ(count("events WHERE type = 'tickets.Seated'"), 2);
}

TEST_F(CatchingUp, ASlowStepHoldsUpOnlyItsOwnTimerAndRunsOnce) {
  start();
  const std::string slow = "slow Charge:note Charge:begin Charge:wait";
  send("Open", slow);
  send("Open", "other");
  send("Order", slow);
  ASSERT_TRUE(called(1));
  fire_timers();
  ASSERT_TRUE(eventually([&] { return history("other") == "Opened Expired"; }));
  EXPECT_EQ(count("waiting WHERE step = 'Charge'"), 1) << "its delivery is stored and acknowledged";
  release();
  EXPECT_TRUE(eventually([&] { return history(slow) == "Opened Charged Expired"; }));
  EXPECT_EQ(count("waiting"), 0);
  EXPECT_EQ(calls().size(), 1U);
}

TEST_F(CatchingUp, ASlowStepWhoseDeliveryIsAcknowledgedSurvivesAKill) {
  start({{"QUADRILLE_LEASE_TIME", "3s"}});
  send("Open", "other");
  order(1, "Charge:call Charge:wait");
  ASSERT_TRUE(called(1));
  fire_timers();
  ASSERT_TRUE(eventually([&] { return history("other") == "Opened Expired"; }));
  stop_till();
  release();
  sql("UPDATE quadrille.waiting SET due_at = now()");
  system_->start("till");
  EXPECT_TRUE(charged(1));
  EXPECT_EQ(distinct_calls(), 1U);
}

TEST_F(CatchingUp, AnInstanceWithoutAPartitionTakesNothingOfATotalRate) {
  start({{"QUADRILLE_STEP_LIMIT", "Charge.total-rate=4/s"}});
  system_->start("till", 1);
  ASSERT_TRUE(eventually([&] { return metric("lanes_held", "", 1) == 0; }));
  const auto began = sql("SELECT now()");
  order(20);
  ASSERT_TRUE(charged(20));
  EXPECT_GT(std::stod(sql("SELECT extract(epoch FROM now() - '" + began + "')")), 4.5);  // a slow machine takes longer
}

TEST_F(CatchingUp, ATotalRateIsDividedByThePartitions) {
  partitions_ = 16;
  start({{"QUADRILLE_STEP_LIMIT", "Charge.total-rate=4/s"}, {"QUADRILLE_LEASE_TIME", "3s"}});
  system_->start("till", 1);
  ASSERT_TRUE(eventually([&] { return metric("lanes_held") == 8 && metric("lanes_held", "", 1) == 8; }));
  const auto began = sql("SELECT now()");
  order(24);
  ASSERT_TRUE(charged(24));
  // A slow machine only makes it longer. With the whole rate in each instance it takes half as long.
  EXPECT_GT(std::stod(sql("SELECT extract(epoch FROM now() - '" + began + "')")), 4.5);
}

}  // namespace
}  // namespace quadrille
