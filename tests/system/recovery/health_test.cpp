// Causes the rows of the table in framework/docs/reference/health.md.
#include "system/recovery/fixture.hpp"

#include <csignal>

namespace quadrille {
namespace {

class Health : public RecoveryFixture {
 protected:
  Health() { setenv("QUADRILLE_FAULT_STALL_SECONDS", "4", 1); }
  ~Health() override { unsetenv("QUADRILLE_FAULT_STALL_SECONDS"); }

  /// Expects the check in /ready and in the alert's metric, and the cause in the log and in `quadrille status`.
  void expect_failing(const std::string& check, const std::string& cause, int ready) {
    SCOPED_TRACE(check);
    ASSERT_TRUE(reports("till", cause)) << get("till", "/ready").body;
    EXPECT_TRUE(in_time([&] {
      const auto answer = get("till", "/ready");
      return answer.status == ready && nlohmann::json::parse(answer.body).value(check, "") == "failing";
    }));
    EXPECT_TRUE(in_time([&] { return metric("health_check_failing", check) == 1; }));
    if (check == "broker") return;  // the command needs it
    EXPECT_TRUE(in_time([&] {
      const auto status = tool({"status", "--format", "json", "--nats-url", system_->nats().url()});
      return status.output.find(cause) != std::string::npos && status.exit_code == 1;
    }));
  }
  void expect_passing(const std::string& check) {
    EXPECT_TRUE(in_time([&] {
      return metric("health_check_failing", check) == 0 && get("till", "/ready").status == 200;
    })) << check;
  }
};

TEST_F(Health, FailingTransactions) {
  start();
  sql("CREATE FUNCTION public.fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no space'; END $$;"
      "CREATE TRIGGER fail BEFORE INSERT ON quadrille.inbox EXECUTE FUNCTION public.fail()");
  order(1);
  expect_failing("transactions", "no space", 503);
  sql("DROP TRIGGER fail ON quadrille.inbox");
  expect_passing("transactions");
}

TEST_F(Health, FailingStepsAreNamedAndTheRecommendedGrantRepairsThem) {
  prepare_with({.services = {dev::tracker_service(binaries(), folder_.path())}});
  launch();
  launch("tracker");
  sql("CREATE TABLE public.sales (ticket text)");
  send("Open", "a Expire:sql");
  fire_timers();
  order(1, "Charge:sql");
  const std::string grant = "GRANT SELECT, INSERT ON TABLE sales TO quadrille_service";
  ASSERT_NO_FATAL_FAILURE(expect_failing("retries", "step Charge keeps failing", 200));
  EXPECT_TRUE(reports("till", grant));
  EXPECT_TRUE(reports("till", "step Expire keeps failing (1 retrying): PostgreSQL"));
  const auto saga = sql("SELECT saga_id FROM quadrille.events", "desk");
  EXPECT_TRUE(in_time(
      [&] { return get("tracker", "/api/sagas/" + saga).body.find("quadrille where " + saga) != std::string::npos; }));
  sql(grant);
  sql("UPDATE quadrille.waiting SET due_at = now()");
  expect_passing("retries");
  EXPECT_TRUE(charged(1));
}

TEST_F(Health, MigrateNamesThePrivilegesThatItRestores) {
  prepare();
  const auto migrate = [&] {
    return tool({"migrate", "--database-url", system_->owner_url("till"), "--service-role", "till"}).output;
  };
  sql("REVOKE DELETE ON quadrille.outbox FROM quadrille_service");
  EXPECT_THAT(migrate(), HasSubstr("restored DELETE on quadrille.outbox"));
  EXPECT_THAT(migrate(), ::testing::Not(HasSubstr("restored")));
}

TEST_F(Health, WrongTopologyReachesTheConsoleAndIsRepaired) {
  prepare_with({.services = {dev::tracker_service(binaries(), folder_.path())}});
  launch();
  launch("tracker");
  edit_stream({{"subjects", {"elsewhere.>"}}});
  order(1);
  expect_failing("topology", "stream EVT has subjects", 503);
  EXPECT_TRUE(in_time(
      [&] { return get("tracker", "/api/instances").body.find("stream EVT has subjects") != std::string::npos; }));
  recover(0, {"--apply"});
  expect_passing("topology");
  EXPECT_TRUE(charged(1));
}

TEST_F(Health, FullStreamStopsTheOutbox) {
  start();
  edit_stream({{"max_msgs", 1}});
  order(1);
  expect_failing("outbox", "cannot be published", 503);
  EXPECT_TRUE(reports("till", "maximum messages exceeded"));
  edit_stream({{"max_msgs", -1}});
  expect_passing("outbox");
}

TEST_F(Health, BlockedRelay) {
  start();
  sql("CREATE FUNCTION public.wait() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_advisory_xact_lock(1); "
      "RETURN NULL; END $$;"
      "CREATE TRIGGER wait BEFORE DELETE ON quadrille.outbox EXECUTE FUNCTION public.wait(); SELECT "
      "pg_advisory_lock(1)");
  order(1);
  expect_failing("relay", "the relay is blocked", 503);
  sql("SELECT pg_advisory_unlock(1)");
  expect_passing("relay");
}

TEST_F(Health, OverdueTimerStalledSlotHangingStepAndPurgeLeaveTheInstanceReady) {
  prepare_with({.log_tailing = true});
  launch();
  await_checkpoints();
  send("Open", "a");
  order(1, "Charge:call Charge:wait");
  ASSERT_TRUE(called(1));
  nats("STREAM.PURGE.EVT");
  sql("UPDATE quadrille.deadlines SET step = 'Removed', due_at = now(); ALTER ROLE till NOREPLICATION");
  sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'till' AND backend_type = 'walsender'");
  expect_failing("stream", "was purged", 200);
  expect_failing("steps", "has not returned", 200);
  release();
  expect_failing("timers", "a timer is overdue", 200);
  expect_failing("slot", "has no reader", 200);
  sql("UPDATE quadrille.deadlines SET step = 'Expire'; ALTER ROLE till REPLICATION");
  for (const auto* check : {"steps", "timers", "slot"}) expect_passing(check);
}

TEST_F(Health, OldSnapshotThatKeepsDeadRows) {
  start();
  sql("CREATE UNLOGGED TABLE quadrille.churn AS SELECT generate_series(1, 200000) AS n");
  {
    pqxx::connection connection(system_->owner_url("till"));
    pqxx::nontransaction backup(connection);
    backup.exec("SET application_name = 'backup'; BEGIN ISOLATION LEVEL REPEATABLE READ");
    backup.exec("SELECT 1");
    // Only the rows that die after the instance has seen the snapshot count.
    const auto is_reported = [&] { return metric("health_check_failing", "snapshot") == 1; };
    for (int round = 0; round < 60 && !embedded::await(is_reported, std::chrono::seconds(1)); ++round)
      sql("UPDATE quadrille.churn SET n = n + 1");
    expect_failing("snapshot", "backup) holds an old snapshot", 200);
  }
  expect_passing("snapshot");
}

TEST_F(Health, TakesOrdersWhileNatsHangsOrIsAwayButDoesNotStartWithoutIt) {
  start();
  ::kill(system_->nats().pid(), SIGSTOP);
  send("Open", "a");
  httplib::Response ready;
  const auto fails = [&](const char* check) { return nlohmann::json::parse(ready.body).value(check, "") == "failing"; };
  EXPECT_TRUE(in_time([&] {
    ready = get("till", "/ready");
    return fails("outbox") || fails("broker");
  }));
  // With the short patience of this test, a busy machine can fail other checks too.
  EXPECT_TRUE(ready.status == 200 || fails("relay") || fails("leases")) << ready.body;
  system_->nats().kill();
  expect_failing("broker", "NATS is unreachable", 200);
  order(1);

  system_->start("till", 1);
  ASSERT_TRUE(in_time([&] { return content(system_->log("till", 1)).find("starting with") != std::string::npos; }));
  const auto of_new_instance = httplib::Client("http://" + system_->http("till", 1)).Get("/ready");
  EXPECT_FALSE(of_new_instance && of_new_instance->status == 200);
  system_->nats().start();
  system_->await_ready("till", 1);
  expect_passing("broker");
  EXPECT_TRUE(charged(1));
}

TEST_F(Health, UnreachableServers) {
  start({{"QUADRILLE_LEASE_TIME", "3s"}});
  system_->postgres().stop();
  expect_failing("database", "Connection refused", 503);
  expect_failing("leases", "could not be renewed", 503);
  system_->nats().stop();
  expect_failing("broker", "NATS is unreachable", 503);
}

}  // namespace
}  // namespace quadrille
