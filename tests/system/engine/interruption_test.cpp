#include "system/engine/ticket_system.hpp"

#include <csignal>
#include <random>

namespace quadrille {
namespace {

class Interruption : public TicketSystem {
 protected:
  /// Restarts till as a supervisor would, until the condition holds. Returns the number of restarts.
  int supervise(const std::function<bool()>& condition) {
    int restarts = 0;
    EXPECT_TRUE(eventually([&] {
      if (system_->process("till").running()) return condition();
      ++restarts;
      system_->start("till");
      return false;
    }));
    return restarts;
  }
  /// Restarts till as if its running steps had been started that often beside others.
  void restart_after(int starts, const std::string& delay) {
    system_->process("till").kill();
    sql("UPDATE quadrille.attempts SET blame = 3, starts = " + std::to_string(starts) +
        ", restart_at = now() + interval '" + delay + "'");
    system_->start("till");
  }
  /// Tickets with a timer, whose charges are in flight.
  void begin_charges() {
    for (int i = 0; i < tickets; ++i) {
      send("Open", ticket(i));
      send("Order", ticket(i));
    }
    ASSERT_TRUE(called(tickets));
  }
  void race_with_timers_and_compensations() {
    fire_timers();
    for (int i = 0; i < tickets; ++i) send("Withdraw", ticket(i));
  }
  void expect_charges_first() {
    ASSERT_TRUE(eventually([&] { return count("events") == 4 * tickets; }));
    for (int i = 0; i < tickets; ++i)
      EXPECT_TRUE(history(ticket(i)).starts_with("Opened Charged")) << history(ticket(i));
    EXPECT_EQ(distinct_calls(), std::size_t{tickets});
  }
  static std::string ticket(int i) { return std::to_string(i) + " Charge:call Charge:wait"; }
  static constexpr int tickets = 24;
};

TEST_F(Interruption, NothingOvertakesACallWhenItsPartitionMoves) {
  partitions_ = 16;
  start();
  begin_charges();
  system_->start("till", 1);
  ASSERT_TRUE(eventually([&] { return metric("lanes_held", "", 1) == 8; }));
  race_with_timers_and_compensations();
  const auto queued = [&] { return metric("jobs_queued") + metric("jobs_queued", "", 1); };
  ASSERT_TRUE(eventually([&] { return queued() >= 3 * tickets || count("events") > tickets; }));
  release();
  expect_charges_first();
  EXPECT_EQ(calls().size(), std::size_t{tickets});
}

TEST_F(Interruption, NothingOvertakesACallWhoseProcessWasKilled) {
  start({{"QUADRILLE_LEASE_TIME", "2s"}});
  begin_charges();
  system_->process("till").kill();
  race_with_timers_and_compensations();
  release();
  system_->start("till");
  expect_charges_first();
}

TEST_F(Interruption, StepMakesNoCallOnceAnotherInstanceHasItsKey) {
  start();
  order(1, "Charge:note Charge:wait Charge:linger Charge:call");
  ASSERT_TRUE(called(1) && eventually([&] { return metric("steps_running", "Charge") == 1; }));
  sql("INSERT INTO quadrille.leases VALUES ('instance/other', 'other', 1, now() + interval '1 hour'); "
      "UPDATE quadrille.attempts SET owner = 'other'");
  release();
  ASSERT_TRUE(eventually([&] { return metric("steps_running", "Charge") == 0; }));
  EXPECT_EQ(count("calls"), 0);
  sql("DELETE FROM quadrille.attempts");
  EXPECT_TRUE(charged(1));
}

TEST_F(Interruption, PolledMessageWaitsIfAnotherInstanceHasPostponedIt) {
  start();
  order(1, "Charge:note Charge:park");
  ASSERT_TRUE(eventually([&] { return count("waiting WHERE state = 4") == 1 && metric("jobs_queued") == 0; }));
  sql("SELECT pg_advisory_lock(hashtextextended(key, 0)) FROM quadrille.waiting");
  sql("UPDATE quadrille.waiting SET state = 1, due_at = now()");
  ASSERT_TRUE(eventually([&] { return metric("jobs_queued") == 1; }));
  sql("UPDATE quadrille.waiting SET due_at = now() + interval '1 hour'");
  sql("SELECT pg_advisory_unlock_all()");
  ASSERT_TRUE(eventually([&] { return metric("jobs_queued") == 0; }));
  EXPECT_EQ(calls().size(), 1U);
}

TEST_F(Interruption, StopDoesNotWaitForEverAndLosesNothing) {
  start();
  begin_charges();
  EXPECT_EQ(system_->process("till").stop(std::chrono::seconds(60)), 0);
  EXPECT_EQ(count("attempts WHERE starts > 0 AND blame <> 2"), 0) << "a stop is no crash";
  race_with_timers_and_compensations();
  release();
  system_->start("till");
  expect_charges_first();
}

TEST_F(Interruption, CrashingMessageIsParkedAndItsNeighboursAreNot) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"}, {"QUADRILLE_LEASE_TIME", "2s"}});
  warm_up();
  order(10, "Charge:pause");
  order(1, "Charge:linger Charge:crash");
  order(10);
  EXPECT_GE(supervise([&] { return count("waiting WHERE state = 4 AND key LIKE '%crash'") == 1; }), 2);
  EXPECT_TRUE(charged(40));
  EXPECT_EQ(count("waiting"), 1);
}

TEST_F(Interruption, EndsWithoutACauseParkAfterEightWhateverTheLimit) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"}, {"QUADRILLE_LEASE_TIME", "2s"}});
  order(2, "Charge:note Charge:wait");
  ASSERT_TRUE(called(2));
  restart_after(7, "0 s");
  ASSERT_TRUE(called(4));
  system_->process("till").kill();
  system_->start("till");
  EXPECT_TRUE(
      eventually([&] { return count("waiting WHERE state = 4 AND reason LIKE '%8 times%cause unknown%'") == 2; }));
}

TEST_F(Interruption, StatusAndAMetricShowACrashLoopButNoOrderlyStop) {
  start({{"QUADRILLE_LEASE_TIME", "2s"}});
  for (int ends = 0; ends < 4; ++ends) {
    ASSERT_TRUE(eventually([&] { return metric("leases_current") == 1; }));
    if (ends == 0)
      system_->process("till").stop(std::chrono::seconds(60));
    else
      system_->process("till").kill();
    system_->start("till");
  }
  EXPECT_TRUE(eventually([&] { return metric("recent_crashes") == 3; }));
  EXPECT_TRUE(eventually([&] {
    const auto status = tool({"status", "--nats-url", system_->nats_url("")});
    return status.exit_code == 1 && status.output.find("keeps restarting: 3 processes") != std::string::npos;
  }));
  EXPECT_TRUE(eventually([&] { return count("leases WHERE name LIKE 'instance/%'") == 4; }));
}

TEST_F(Interruption, SlowStepIsNotParkedForTheCrashOfAnotherAndHoldsNothingUp) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "3"}, {"QUADRILLE_LEASE_TIME", "2s"}});
  order(1, "Charge:call Charge:wait");
  ASSERT_TRUE(called(1));
  system_->process("till").kill();
  supervise([&] { return calls().size() == 2; });
  order(5);
  ASSERT_TRUE(charged(5));
  order(1, "Charge:crash");
  ASSERT_TRUE(eventually([&] { return !system_->process("till").running(); }));
  release();
  system_->start("till");
  EXPECT_TRUE(charged(7));
}

TEST_F(Interruption, FatalSignalIsChargedToItsStepWhileSlowStepsRunBesideIt) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"}, {"QUADRILLE_LEASE_TIME", "2s"}});
  order(3, "Charge:call Charge:wait");
  int parked = 0;
  for (const std::string crash : {"Charge:fault", "Charge:abort"}) {
    ASSERT_TRUE(eventually([&] { return metric("steps_running", "Charge") == 3; }));
    order(1, crash);
    ASSERT_TRUE(eventually([&] { return !system_->process("till").running(); }));
    ASSERT_EQ(count("attempts WHERE key LIKE '%wait' AND blame = 2"), 3);
    ++parked;
    EXPECT_EQ(supervise([&] { return count("waiting WHERE state = 4") == parked; }), 2);
  }
  release();
  EXPECT_TRUE(charged(3));
  EXPECT_EQ(distinct_calls(), 3U);
}

TEST_F(Interruption, CrashesThatMoveBetweenInstancesParkOnlyTheirCauses) {
  partitions_ = 16;
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"}, {"QUADRILLE_LEASE_TIME", "2s"}});
  system_->start("till", 1);
  ASSERT_TRUE(eventually([&] { return metric("lanes_held", "", 1) == 8; }));
  order(4, "Charge:call Charge:wait");
  ASSERT_TRUE(called(4));
  order(2, "Charge:fault");
  order(20, "Charge:call");
  const auto supervise_both = [&](const std::string& rows, int number) {
    return eventually([&] {
      for (const int instance : {0, 1})
        if (!system_->process("till", instance).running()) system_->start("till", instance);
      return count(rows) >= number;
    });
  };
  ASSERT_TRUE(supervise_both("waiting WHERE state = 4 AND key LIKE '%fault'", 1));
  release();
  ASSERT_TRUE(supervise_both("waiting WHERE state = 4 AND key LIKE '%fault'", 2));
  EXPECT_TRUE(supervise_both("events WHERE type = 'tickets.Charged'", 24));
  EXPECT_EQ(count("events WHERE type = 'tickets.Charged'"), 24);
  EXPECT_EQ(distinct_calls(), 24U);
}

TEST_F(Interruption, SignalFromOutsideBlamesNobodyAndLongWaitsAreReported) {
  start({{"QUADRILLE_LEASE_TIME", "2s"}});
  order(1, "Charge:call Charge:wait");
  ASSERT_TRUE(called(1));
  system_->process("till").signal(SIGABRT);
  ASSERT_TRUE(eventually([&] { return !system_->process("till").running(); }));
  ASSERT_EQ(sql("SELECT blame FROM quadrille.attempts"), "0");
  const auto is_reported = [&](int status, const std::string& text) {
    return eventually([&] {
      const auto ready = httplib::Client("http://" + system_->http("till")).Get("/ready");
      return ready && ready->status == status && content(system_->log("till")).contains(text);
    });
  };
  restart_after(6, "10 min");
  EXPECT_TRUE(is_reported(200, "the process ended 6 times while step Charge"));
  restart_after(6, "0 s");
  release();
  EXPECT_TRUE(charged(1));
}

TEST_F(Interruption, SlowStepsThatWereKilledTwiceDoNotWaitForEachOther) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "3"}, {"QUADRILLE_LEASE_TIME", "2s"}});
  order(8, "Charge:note Charge:wait");
  for (const std::size_t runs : {8U, 16U}) {
    ASSERT_TRUE(called(runs));
    system_->process("till").kill();
    system_->start("till");
  }
  ASSERT_TRUE(eventually([&] { return count("attempts WHERE starts = 3") == 8; }));
  EXPECT_GT(count("attempts WHERE restart_at > expires_at - interval '329 s'"), 0) << "a further end spreads them";
  release();
  EXPECT_TRUE(charged(8));
}

TEST_F(Interruption, CrashOfAQuickStepIsCounted) {
  start();
  warm_up();
  order(1, "Charge:abort");
  ASSERT_TRUE(eventually([&] { return !system_->process("till").running(); }));
  EXPECT_EQ(count("attempts WHERE starts = 1 AND blame = 1"), 1);
}

TEST_F(Interruption, CrashAfterTheTimeoutIsCounted) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"},
         {"QUADRILLE_LEASE_TIME", "2s"},
         {"QUADRILLE_STEP_LIMIT", "Expire.timeout=200ms"}});
  send("Open", "Expire:linger Expire:abort");
  fire_timers();
  EXPECT_GE(supervise([&] { return count("waiting WHERE kind = 'timer' AND state = 4") == 1; }), 2);
}

TEST_F(Interruption, ExitAfterTheTimeoutIsCounted) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"},
         {"QUADRILLE_LEASE_TIME", "2s"},
         {"QUADRILLE_STEP_LIMIT", "Expire.timeout=200ms"}});
  send("Open", "Expire:linger Expire:crash");
  fire_timers();
  EXPECT_GE(supervise([&] { return count("waiting WHERE kind = 'timer' AND state = 4") == 1; }), 2);
}

TEST_F(Interruption, CrashesInUpcastersAndInApplyAreCountedToo) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"}, {"QUADRILLE_LEASE_TIME", "1s"}, {"TICKETS_UPCAST", "1"}});
  send("Open", "apply:crash");
  system_->process("till").kill();  // empties the cache of aggregates
  std::ofstream(folder_.path() / "broken") << "yes";
  for (const std::string ticket : {"upcast:crash", "apply:crash"}) {
    send("Order", ticket);
    supervise([&] { return count("waiting WHERE state = 4 AND key = '" + ticket + "'") == 1; });
  }
  release();
  sql("UPDATE quadrille.waiting SET state = 1, attempts = 0, due_at = now()");
  EXPECT_TRUE(charged(2));
}

TEST_F(Interruption, MessageThatWasHandedBackHasNotBeenStarted) {
  start({{"QUADRILLE_STEP_LIMIT", "Charge.concurrency=1"}});
  order(3, "Charge:call Charge:wait");
  ASSERT_TRUE(eventually([&] { return calls().size() == 1 && metric("jobs_queued") == 3; }));
  const auto first = sql("SELECT owner FROM quadrille.attempts");
  const auto running = sql("SELECT aggregate FROM quadrille.calls");  // its message may rightly start a second time
  EXPECT_EQ(system_->process("till").stop(std::chrono::seconds(60)), 0);
  sql("UPDATE quadrille.waiting SET due_at = now() + interval '1 hour'");
  system_->start("till");
  ASSERT_TRUE(eventually([&] { return count("attempts WHERE starts > 0 AND owner <> '" + first + "'") > 0; }));
  EXPECT_EQ(count("attempts WHERE starts > 1 AND key <> '" + running + "'"), 0);
}

TEST_F(Interruption, CrashingTimerWaitsForAnOperator) {
  start({{"QUADRILLE_LEASE_TIME", "2s"}, {"QUADRILLE_MAX_ATTEMPTS", "2"}});
  send("Open", "Expire:crash");
  fire_timers();
  EXPECT_EQ(supervise([&] { return count("events WHERE type LIKE '%StepStuck'") == 1; }), 2);
  EXPECT_EQ(count("waiting WHERE kind = 'timer' AND state = 4"), 1);
  release();
  sql("UPDATE quadrille.waiting SET state = 1, attempts = 0, due_at = now()");
  EXPECT_TRUE(eventually([&] { return history("Expire:crash") == "Opened Expired"; }));
}

TEST_F(Interruption, KillsAndFreezesDuringCallsLoseAndDoubleNothing) {
  partitions_ = 16;
  start({{"QUADRILLE_LEASE_TIME", "1s"}});
  system_->start("till", 1);
  std::mt19937 random(28);
  for (int round = 0; round < 4; ++round) {
    order(50, "Charge:write Charge:call Charge:pause");
    order(50, "Charge:call Charge:pause Charge:write");
    const auto victim = static_cast<int>(random() % 2);
    auto& process = system_->process("till", victim);
    if (round % 2 == 0) {
      process.signal(SIGSTOP);
      std::this_thread::sleep_for(std::chrono::seconds(2));
      process.signal(SIGCONT);
    } else {
      process.kill();
      system_->start("till", victim);
    }
  }
  ASSERT_TRUE(charged(400));
  EXPECT_EQ(count("quantities WHERE total = 1"), 400);
  EXPECT_EQ(distinct_calls(), 400U);
}

TEST_F(Interruption, CrashingUpcastersDoNotResetEachOthersCount) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "2"}, {"QUADRILLE_LEASE_TIME", "2s"}, {"TICKETS_UPCAST", "1"}});
  system_->process("till").stop();
  std::ofstream(folder_.path() / "broken") << "yes";
  order(2, "upcast:crash");
  ASSERT_TRUE(eventually([&] { return count("outbox", "desk") == 0; }));
  system_->start("till");
  EXPECT_LE(supervise([&] { return count("waiting WHERE state = 4") == 2; }), 6)
      << "two counted crashes each, and one at a first delivery";
  sql("UPDATE quadrille.waiting SET state = 1, attempts = 0, due_at = now() WHERE key LIKE '1 %'");
  EXPECT_EQ(supervise([&] { return count("waiting WHERE state = 4") == 2; }), 2)
      << "also if the process restarts within its lease";
  EXPECT_EQ(count("attempts"), 0);
}

}  // namespace
}  // namespace quadrille
