#include "core/subject.hpp"
#include "system/engine/ticket_system.hpp"

#include <thread>

namespace quadrille {
namespace {

/// Work that cannot end before the test lets it.
struct Flood {
  const char* name;
  const char* step_limit;
  const char* script;
  int orders;
  bool one_key = false;
  const char* blocker = "SELECT";  ///< run in a transaction that stays open
  int timers = 0;
};

void PrintTo(const Flood& flood, std::ostream* out) { *out << flood.name; }

class Fairness : public TicketSystem, public ::testing::WithParamInterface<Flood> {
 protected:
  /// All tickets share one partition, and so one window of the broker.
  std::string next_ticket(const std::string& script) {
    for (;;)
      if (auto ticket = std::to_string(++ordered_) + " " + script; lane_of(ticket) == 0) return ticket;
  }
  bool has(const std::string& ticket, const std::string& events) {
    return eventually([&] { return history(ticket) == events; });
  }
};

TEST_P(Fairness, FloodOfOneKindHoldsUpNoOther) {
  const auto& flood = GetParam();
  start({{"QUADRILLE_STEP_LIMIT", flood.step_limit}});
  sql("CREATE TABLE public.sales (ticket text); GRANT ALL ON public.sales TO quadrille_service; "
      "INSERT INTO quadrille.quantities (resource, total) VALUES ('stock', 1000)");
  warm_up();
  pqxx::connection other(system_->owner_url("till"));
  pqxx::work blocker(other);
  blocker.exec(flood.blocker);
  sql("INSERT INTO quadrille.deadlines (id, step, key, saga_id, causation_id, hops, traceparent, due_at) "
      "SELECT gen_random_uuid(), 'Expire', n || ' Expire:wait', gen_random_uuid(), gen_random_uuid(), 1, '', now() "
      "FROM generate_series(1, " +
      std::to_string(flood.timers) + ") AS n");
  const auto hot = next_ticket(flood.script);
  for (int i = 0; i < flood.orders; ++i) send("Order", flood.one_key ? hot : next_ticket(flood.script));

  const auto message = next_ticket("Reply:call Reply:write");
  send("Ask", message);
  ASSERT_TRUE(has(message, "Replied")) << "a message, whose step needs a connection of its own";
  const auto command = next_ticket("plain");
  send("Open", command);
  if (flood.timers == 0) {
    fire_timers();
    ASSERT_TRUE(has(command, "Opened Expired")) << "a timer";
  }
  const auto retried = next_ticket("Reply:throw");
  send("Ask", retried);
  ASSERT_TRUE(eventually([&] { return count("waiting WHERE attempts > 1 AND key = '" + retried + "'") == 1; }))
      << "a retry";
  EXPECT_EQ(count("events WHERE type = 'tickets.Charged'"), 20) << "the flood is still there";

  blocker.commit();
  release();
  ASSERT_TRUE(charged(20 + flood.orders));
  ASSERT_TRUE(eventually([&] { return count("waiting") == 1; }));
  EXPECT_EQ(sql("SELECT count(DISTINCT causation_id) FROM quadrille.events WHERE type = 'tickets.Charged'"),
            std::to_string(20 + flood.orders));
  if (!flood.one_key) return;
  const auto in_order = [&](const std::string& column, const std::string& participant) {
    return sql(
        "SELECT string_agg(" + column + "::text, ' ' ORDER BY version) FROM quadrille.events WHERE key = '" + hot + "'",
        participant);
  };
  EXPECT_EQ(in_order("causation_id", "till"), in_order("id", "desk"));
}

constexpr const char* no_limit = "Expire.concurrency=512";
INSTANTIATE_TEST_SUITE_P(Sources, Fairness,
                         ::testing::Values(Flood{"LimitedStep", "Charge.concurrency=1", "Charge:wait", 300},
                                           Flood{"BusyKey", no_limit, "Charge:wait", 300, true},
                                           Flood{"LockedTable", no_limit, "Charge:sql", 8, false, "LOCK public.sales"},
                                           Flood{
                                               "LockedResource", no_limit, "Charge:take-stock", 8, false,
                                               "UPDATE quadrille.quantities SET total = 999 WHERE resource = 'stock'"},
                                           Flood{"Timers", "Expire.concurrency=1", "", 0, false, "SELECT", 1500}),
                         ::testing::PrintToStringParamName());

class SharedResources : public TicketSystem {};

TEST_F(SharedResources, RefusedConnectionIsNoFailedAttempt) {
  start({{"QUADRILLE_MAX_ATTEMPTS", "1"}});
  const auto role =
      sql("SELECT usename FROM pg_stat_activity WHERE datname = current_database() AND usename <> current_user");
  sql("ALTER ROLE \"" + role + "\" CONNECTION LIMIT 4");
  sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '" + role + "'");
  order(30, "Charge:call Charge:sleep");
  ASSERT_TRUE(eventually([&] { return count("events WHERE type = 'tickets.Charged'") + count("waiting") == 30; }));
  EXPECT_EQ(count("waiting"), 0);
}

TEST_F(SharedResources, OneSettingRunsOneStepAtATime) {
  start({{"QUADRILLE_STEP_LIMIT", "*.concurrency=1"}});
  order(1, "Charge:note Charge:wait");
  ASSERT_TRUE(called(1));
  order(5, "Charge:note");
  send("Ask", "Reply:note");
  ASSERT_TRUE(eventually([&] { return metric("jobs_queued") == 7; }));
  EXPECT_EQ(calls().size(), 1U);
  release();
  EXPECT_TRUE(eventually([&] { return count("events") == 7; }));
}

TEST_F(SharedResources, WaitingForTheServiceObjectIsNoFailedAttempt) {
  start({{"QUADRILLE_STEP_LIMIT", "*.concurrency=1,Charge.timeout=1s"}});
  order(1, "Charge:note Charge:wait");
  ASSERT_TRUE(eventually([&] { return called(1) && count("waiting WHERE attempts > 0") == 1; }));
  order(1);
  std::this_thread::sleep_for(std::chrono::seconds(3));  // time for two more timeouts
  EXPECT_EQ(count("waiting WHERE attempts > 0 AND key LIKE '%plain'"), 0);
  release();
  EXPECT_TRUE(charged(2));
}

TEST_F(SharedResources, LockedRowIsNamedOnlyFiveTimesForManySteps) {
  start();
  sql("INSERT INTO quadrille.quantities (resource, total) VALUES ('stock', 1000)");
  pqxx::connection other(system_->owner_url("till"));
  pqxx::work blocker(other);
  blocker.exec("UPDATE quadrille.quantities SET total = 999");
  order(40, "Charge:take-stock Charge:call");
  const auto lines = [&](const std::string& text) {
    int found = 0;
    std::ifstream log(system_->log("till"));
    for (std::string line; std::getline(log, line);)
      found += line.find(text) != std::string::npos && line.find("such lines") == std::string::npos ? 1 : 0;
    return found;
  };
  ASSERT_TRUE(eventually([&] { return lines("too long for a lock") > 0; }));
  std::this_thread::sleep_for(std::chrono::seconds(2));  // the others give up too
  blocker.commit();
  ASSERT_TRUE(charged(40));
  EXPECT_LE(lines("runs again: PostgreSQL: failed to take from a quantity: ERROR:  canceling statement due to lock"),
            5);
}

}  // namespace
}  // namespace quadrille
