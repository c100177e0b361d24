// Steps that have both SQL and outside calls.
#include "system/patterns/scripted_sales.hpp"

namespace patterns {
namespace {

class CallsAndSql : public ScriptedSales {
 protected:
  void SetUp() override {
    ScriptedSales::SetUp();
    create("CREATE TABLE bills (id serial PRIMARY KEY, sale int); GRANT USAGE ON bills_id_seq TO PUBLIC");
  }
  /// Inserts a bill, and gives its id to the provider.
  void bill(Step& step, int sale) {
    const auto [id] = step.query<int>("INSERT INTO bills (sale) VALUES ($1) RETURNING id", sale).at(0);
    step.call("charge " + std::to_string(id), [&](const auto&) { charged_ids_ += id; });
  }
  void expect_each_bill_charged_once(int bills) {
    EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM bills"), bills);
    EXPECT_EQ(sql("kiosk", "SELECT sum(id) FROM bills"), charged_ids_);
    EXPECT_EQ(sql("kiosk", "SELECT max(attempt) FROM quadrille.events"), 1);
    const auto* unfinished = "SELECT count(*) FROM quadrille.calls WHERE stage <> 3 OR answer IS NULL";
    EXPECT_TRUE(eventually([&] { return sql("kiosk", unfinished) == 0; }));
  }

  std::atomic<int> charged_ids_ = 0;
};

/// Far more calls are in progress together than the participant has connections.
TEST_F(CallsAndSql, StepThatHasOnlyReadHoldsNoConnectionDuringItsCall) {
  std::atomic<int> calls = 0;
  sell([&](Step& step, int sale) {
    const auto [before] = step.query<int>("SELECT n FROM tally").at(0);
    const bool is_paid =
        step.call("charge", [&](const auto&) { return ++calls <= 10 || eventually([&] { return calls == sales; }); });
    step.execute("UPDATE tally SET n = $1", before + 1);
    step.execute("INSERT INTO sales VALUES ($1)", sale);
    return is_paid;
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales);
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
  EXPECT_EQ(calls, sales);
}

TEST_F(CallsAndSql, StepThatHasWrittenAndCalledWaitsForALock) {
  pqxx::connection rival(system_->owner_url("kiosk"));
  pqxx::work holder(rival);
  holder.exec("UPDATE tally SET n = n");
  const std::jthread release([&] {
    pqxx::connection watcher(system_->owner_url("kiosk"));
    EXPECT_TRUE(eventually([&] {
      return !pqxx::nontransaction(watcher)
                  .exec("SELECT FROM pg_locks WHERE NOT granted AND waitstart < now() - interval '2 s' AND " +
                        std::to_string(rival.backendpid()) + " = ANY (pg_blocking_pids(pid))")
                  .empty();
    }));
    holder.commit();
  });
  sell([&](Step& step, int sale) {
    bill(step, sale);
    step.execute("UPDATE tally SET n = n + 1");
    return true;
  });
  expect_each_bill_charged_once(sales);
}

TEST_F(CallsAndSql, StepThatReadsAfterSendingAnIdKeepsThatId) {
  sell([&](Step& step, int sale) {
    bill(step, sale);
    const auto [before] = step.query<int>("SELECT n FROM tally FOR UPDATE").at(0);
    step.execute("UPDATE tally SET n = $1", before + 1);
    return true;
  });
  EXPECT_EQ(sql("kiosk", "TABLE tally"), sales);
  expect_each_bill_charged_once(sales);
}

TEST_F(CallsAndSql, StepsAndCommandsThatReadWriteAndCallDoNotConflictOnTwoInstances) {
  const Code code = [&](Step& step, int sale) {
    const auto [before] = step.query<int>("SELECT n FROM tally").at(0);
    bill(step, sale);
    step.execute("UPDATE tally SET n = $1", before + 1);
    return true;
  };
  sell(code, code, 2);
  EXPECT_EQ(sql("kiosk", "TABLE tally"), 2 * sales);
  expect_each_bill_charged_once(2 * sales);
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE kind = 'command'"), 0);
}

TEST_F(CallsAndSql, RequestWithTheTimeOfTheDatabaseIsParkedWithAdvice) {
  Scripted service;
  std::atomic<int> calls = 0;
  service.on_charge = [&](Step& step, int sale) {
    const auto [time] = step.query<std::string>("SELECT now()").at(0);
    step.call("charge at " + time, [&](const auto&) { ++calls; });
    step.execute("INSERT INTO sales VALUES ($1)", sale);
    return true;
  };
  Runtime runtime(service, settings_of(0, embedded::free_port()));
  runtime.start();
  submit(runtime, 1);
  EXPECT_TRUE(eventually([&] {
    return sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE stuck AND reason LIKE '%step.now()%'") == 1;
  }));
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace patterns
