#include "system/engine/ticket_system.hpp"

#include <csignal>
#include <sched.h>

namespace quadrille {
namespace {

class Isolation : public TicketSystem {};

TEST_F(Isolation, CallsOverlapAndHoldNoConnection) {
  start({{"QUADRILLE_DATABASE_CONNECTIONS", "4"}});
  warm_up();
  order(100, "Charge:call Charge:wait Charge:write");
  ASSERT_TRUE(called(100));
  release();
  ASSERT_TRUE(charged(120));
  EXPECT_EQ(calls().size(), 100U);
  EXPECT_EQ(count("quantities WHERE total = 1"), 100);
  EXPECT_EQ(count("attempts"), 0);
}

TEST_F(Isolation, ThreadsUseBatchScheduling) {
  start();
  warm_up();
  const auto expected = ::sched_getscheduler(0) == SCHED_OTHER ? SCHED_BATCH : ::sched_getscheduler(0);
  std::multiset<int> policies;
  const auto process = std::to_string(system_->process("till").pid());
  for (const auto& thread : std::filesystem::directory_iterator("/proc/" + process + "/task"))
    policies.insert(::sched_getscheduler(std::stoi(thread.path().filename())));
  EXPECT_GE(policies.count(expected), 5U);  // a library may have started a thread before run()
}

TEST_F(Isolation, HangingStepStopsNoOtherSagaAndIsNamed) {
  start();
  warm_up();
  order(1, "Charge:note Charge:wait");
  order(40);
  ASSERT_TRUE(charged(60));
  ASSERT_TRUE(eventually([&] { return metric("steps_hanging", "Charge") == 1; }));
  EXPECT_NE(content(system_->log("till")).find("step Charge of saga"), std::string::npos);
  EXPECT_TRUE(eventually([&] {
    const auto status = tool({"status", "--nats-url", system_->nats_url("")});
    return status.exit_code == 1 && status.output.find("step Charge of saga") != std::string::npos;
  }));
  release();
  ASSERT_TRUE(charged(61));
  EXPECT_EQ(calls().size(), 1U);
}

TEST_F(Isolation, WritesOfAHangingStepCommitOnceWithItsEvent) {
  start();
  warm_up();
  order(1, "Charge:write Charge:wait");
  order(20, "Charge:write");
  ASSERT_TRUE(charged(40));
  EXPECT_EQ(count("quantities"), 20);
  release();
  ASSERT_TRUE(charged(41));
  EXPECT_EQ(count("quantities WHERE total = 1"), 21);
}

TEST_F(Isolation, FailureRepeatsNoCallOfItsNeighbours) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"}, {"QUADRILLE_LEASE_TIME", "60s"}});
  warm_up();
  system_->process("till").signal(SIGSTOP);  // so that they arrive together
  order(15, "Charge:note");
  order(1, "Charge:write Charge:throw");
  order(15, "Charge:write Charge:call");
  system_->process("till").signal(SIGCONT);
  ASSERT_TRUE(charged(50));
  ASSERT_TRUE(eventually([&] { return count("waiting WHERE stuck AND reason LIKE '%LibraryError%'") == 1; }));
  EXPECT_EQ(calls().size(), 30U);
  EXPECT_EQ(sql("SELECT sum(total) FROM quadrille.quantities"), "15");
}

TEST_F(Isolation, ConcurrencyLimitHoldsBackOnlyItsStep) {
  start({{"QUADRILLE_STEP_LIMIT", "Charge.concurrency=3"}});
  order(10, "Charge:call Charge:wait");
  ASSERT_TRUE(called(3));
  send("Withdraw", "other");
  ASSERT_TRUE(eventually([&] { return history("other") == "Refunded"; }));
  EXPECT_EQ(calls().size(), 3U);
  release();
  EXPECT_TRUE(charged(10));
}

TEST_F(Isolation, TimeoutRollsBackAndRetriesWithTheSameKey) {
  start({{"QUADRILLE_STEP_LIMIT", "Charge.timeout=1s"}});
  order(1, "Charge:write Charge:call Charge:wait");
  ASSERT_TRUE(called(2));
  EXPECT_EQ(count("waiting WHERE reason LIKE '%timeout of 1 s%'"), 1);
  release();
  ASSERT_TRUE(charged(1));
  EXPECT_EQ(distinct_calls(), 1U);
  EXPECT_EQ(count("quantities WHERE total = 1"), 1);
}

TEST_F(Isolation, InstanceThatCannotCommitIsNotReady) {
  start();
  sql("ALTER TABLE quadrille.applied ADD CONSTRAINT no_space CHECK (false)");
  order(1);
  const auto ready = [&](int status, const std::string& text) {
    const auto answer = httplib::Client("http://" + system_->http("till")).Get("/ready");
    return answer && answer->status == status && answer->body.find(text) != std::string::npos;
  };
  EXPECT_TRUE(eventually([&] { return ready(503, "failing"); }));
  EXPECT_FALSE(ready(503, "no_space")) << "clients can reach that port";
  sql("ALTER TABLE quadrille.applied DROP CONSTRAINT no_space");
  EXPECT_TRUE(charged(1));
  EXPECT_TRUE(eventually([&] { return ready(200, "ready"); }));
}

}  // namespace
}  // namespace quadrille
