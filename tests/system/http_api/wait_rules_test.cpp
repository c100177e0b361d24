// The rules for waits and cancellations, on steps that have SQL, resources and calls.
#include "garage.hpp"
#include "runtime/control/acts.hpp"

namespace hire {
namespace {

TEST_F(LaterResults, RepeatedNoticeLeavesNothingBehindWhateverItsStatements) {
  as_owner(
      "CREATE TABLE invoices (number serial, id text, once text UNIQUE);"
      "GRANT ALL ON invoices, invoices_number_seq TO PUBLIC;"
      "CREATE FUNCTION bill(text) RETURNS void LANGUAGE sql AS 'INSERT INTO invoices (id) VALUES ($1)';"
      "GRANT EXECUTE ON FUNCTION bill TO PUBLIC");
  const std::string unique = "INSERT INTO invoices (id, once) VALUES ($1, $1)";
  const std::map<std::string, std::string> statements{
      {"function", "SELECT bill($1)"},
      {"number", "INSERT INTO invoices (id) VALUES ($1) RETURNING number"},
      {"rejected", unique + " RETURNING number"},
      {"no-row", unique + " ON CONFLICT DO NOTHING RETURNING number"}};
  garage_.paid = [this, statements](Charged charged, Step& step) {
    step.call("mail", [&](const std::string&) { ++garage_.captures; }, {.keeps_keys = std::chrono::hours(6)});
    step.give("points", 1);
    charged.set_account(
        step.sql(statements.at(step.key().substr(4)), std::vector{step.key()}).at(0).at(0).value_or(""));
    step.call("send invoice " + charged.account(), [&](const std::string&) { ++garage_.captures; },
              {.keeps_keys = std::chrono::hours(6)});
    return charged;
  };
  start(garage_);
  for (const auto& [name, statement] : statements) {
    book("now-" + name, "Charged");
    book("due-" + name);
    notify("now-" + name, "paid");
    for (int delivery = 0; delivery < 2; ++delivery) notify("due-" + name, "paid", "t1");
  }
  EXPECT_EQ(parked(), "");
  for (const auto& [name, statement] : statements) {
    notify("due-" + name, "paid", "t2");
    EXPECT_THAT(parked(), HasSubstr("ch_due-" + name + ": no step takes this notice"));
  }
  EXPECT_EQ(as_owner("SELECT count(*) FROM invoices"), "8");
  EXPECT_EQ(total("points"), "8");
  EXPECT_EQ(garage_.captures, 16);
}

TEST_F(LaterResults, RepeatedNoticeIsNotRefusedForWhatTheFirstOneHasTaken) {
  as_owner("INSERT INTO quadrille.quantities (resource, total) VALUES ('cars', 1)");
  start(garage_);
  book("last");
  for (int copy = 0; copy < 2; ++copy) notify("last", "paid");
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(total("takings"), "1");
}

TEST_F(LaterResults, RepeatedFailureLeavesNothingBehindAndARejectedLateSuccessIsKept) {
  as_owner("CREATE TABLE results (id text PRIMARY KEY); GRANT ALL ON results TO PUBLIC");
  garage_.on_failure = [this](Step& step) {
    step.call("mail", [&](const std::string&) { ++garage_.captures; }, {.keeps_keys = std::chrono::hours(6)});
    step.give("credit", 1);
    if (step.key().ends_with("locks")) step.query("SELECT FROM results FOR UPDATE");
    step.query("INSERT INTO results VALUES ($1)", step.key());
  };
  garage_.paid = [](Charged charged, Step& step) {
    step.query("INSERT INTO results VALUES ($1)", step.key());
    return charged;
  };
  settings_.max_attempts = 2;
  start(garage_);
  for (const std::string id : {"declined", "declined-locks", "due", "due-locks"}) {
    book(id, id.starts_with("due") ? "Pending" : "Declined");
    for (int copy = 0; copy < 2; ++copy) notify(id, "failed");
  }
  EXPECT_EQ(parked(), "");
  EXPECT_EQ(total("credit"), "4");
  EXPECT_EQ(garage_.captures, 4);
  notify("due", "paid");
  EXPECT_THAT(parked(), HasSubstr("results_pkey"));
}

TEST_F(LaterResults, RepeatedFailureSendsNothingAndALateSuccessMakesItsOwnCalls) {
  as_owner("CREATE TABLE letters (number serial); GRANT ALL ON letters, letters_number_seq TO PUBLIC");
  garage_.on_failure = [this](Step& step) {
    step.call("refresh", [&](const std::string&) { garage_.captures += 100; }, {.keeps_keys = std::chrono::hours(6)});
    const auto [number] = step.query<std::string>("INSERT INTO letters DEFAULT VALUES RETURNING number").at(0);
    step.call("send letter " + number, [&](const std::string&) { ++garage_.captures; },
              {.keeps_keys = std::chrono::hours(6)});
  };
  garage_.paid = [this](Charged charged, Step& step) {
    garage_.on_failure(step);
    if (step.key() == "due") step.call("thank", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
    return charged;
  };
  start(garage_);
  for (const std::string id : {"declined", "due"}) {
    book(id, id == "due" ? "Pending" : "Declined");
    for (const auto* status : {"failed", "paid"}) {
      for (const auto* sent : {"processing", status, status}) notify(id, sent);
      EXPECT_EQ(parked(), "");
      EXPECT_EQ(garage_.captures.exchange(0), 101) << id << " " << status;
    }
    EXPECT_TRUE(records(id, "LateChargeUndone"));
  }
  EXPECT_EQ(as_owner("SELECT count(*) FROM letters") + " " + total("takings"), "4 2");
}

TEST_F(LaterResults, FailedWithdrawalIsRetriedUnderItsKeyAndChangesEverythingOnce) {
  const auto keys = std::make_shared<std::vector<std::string>>();
  garage_.withdraw = [this, keys](Step& step) {
    step.call("mail", [&](const std::string&) { ++garage_.captures; }, {.keeps_keys = std::chrono::hours(6)});
    step.give("before", 1);
    step.query("UPDATE orders SET cents = cents + 1 WHERE id = 1");
    step.call("withdraw",
              [&](const std::string& key) {
                keys->push_back(key);
                if (keys->size() == 1) throw quadrille::Unknown("withdraw");
                if (keys->size() == 2) throw quadrille::RetryAfter(std::chrono::milliseconds(100), "too many requests");
              },
              {.keeps_keys = std::chrono::hours(6)});
    step.give("after", 1);
  };
  start(garage_);
  book("1");
  post("/cancel", {{"id", "1"}});
  ASSERT_TRUE(records("1", "Dropped"));
  EXPECT_THAT(listed(), ::testing::IsEmpty());
  stop();
  EXPECT_EQ(*keys, std::vector(3, keys->at(0)));
  EXPECT_EQ(garage_.captures, 1);
  EXPECT_EQ(total("before") + " " + total("after") + " " + as_owner("SELECT cents FROM orders WHERE id = 1"), "1 1 11");
}

TEST_F(LaterResults, RefusedWithdrawalIsListedUntilTheResultArrives) {
  garage_.withdraw = [this](Step& step) {
    step.give("before", 1);
    step.call("withdraw",
              [&](const std::string&) {
                if (++garage_.captures == 1) throw quadrille::Unknown("withdraw");
                throw quadrille::Error(quadrille::Disposition::park, "it has finished");
              },
              {.keeps_keys = std::chrono::hours(6)});
  };
  start(garage_);
  for (const std::string result : {"paid", "failed"}) {
    book(result);
    post("/cancel", {{"id", result}});
    ASSERT_TRUE(records(result, "Dropped"));
    notify(result, "processing");
    EXPECT_EQ(parked(), "");
    EXPECT_THAT(listed(), ::testing::ElementsAre(result + " Charge:withdraw"));
    notify(result, result);
    EXPECT_EQ(parked(), "");
    EXPECT_THAT(listed(), ::testing::IsEmpty());
  }
  EXPECT_EQ(total("before"), "2");
}

TEST_F(LaterResults, WithdrawalRunsToItsEndAfterTheFailureHasArrived) {
  garage_.withdraw = [this](Step& step) {
    step.call("withdraw", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
    step.call("mail",
              [&](const std::string&) {
                if (++garage_.captures % 2 == 1)
                  throw quadrille::RetryAfter(std::chrono::hours(1), "too many requests");
                if (step.key() == "refused") throw quadrille::Error(quadrille::Disposition::park, "it has failed");
              },
              {.keeps_keys = std::chrono::hours(6)});
    step.give("after", 1);
  };
  start(garage_);
  for (const std::string id : {"accepted", "refused"}) {
    book(id);
    post("/cancel", {{"id", id}});
    ASSERT_TRUE(records(id, "Dropped"));
    notify(id, "failed");
    EXPECT_EQ(parked(), "");
    EXPECT_EQ(as_owner("WITH moved AS (UPDATE quadrille.waiting SET due_at = now() WHERE kind = 'withdrawal' AND "
                       "due_at > now() RETURNING 1) SELECT count(*) FROM moved"),
              "1")
        << "Retry-After still holds";
    EXPECT_THAT(listed(), ::testing::IsEmpty());
  }
  EXPECT_EQ(total("after"), "1");
}

TEST_F(LaterResults, FirstFailureAfterACancellationCommitsOnceAlsoWhileTheWithdrawalIsRetried) {
  garage_.on_failure = [](Step& step) { step.give("credit/" + step.key(), 1); };
  settings_.max_attempts = 2;
  start(garage_);
  for (const std::string id : {"withdrawn", "busy"}) {
    book(id);
    post("/cancel", {{"id", id}});
    ASSERT_TRUE(records(id, "Dropped"));
    for (const auto* status : {"failed", "failed", "paid"}) notify(id, status);
    ASSERT_EQ(parked(), "");
    EXPECT_TRUE(records(id, "LateChargeUndone"));
    EXPECT_EQ(total("credit/" + id), "1");
  }
}

TEST_F(LaterResults, SettlingACallRetriesItsParkedNotice) {
  garage_.paid = [](Charged charged, Step& step) {
    if (!step.call("capture", [](const std::string&) { return false; }, {.keeps_keys = std::chrono::hours(6)}))
      throw quadrille::Error(quadrille::Disposition::park, "not captured");
    return charged;
  };
  start(garage_);
  book("1");
  notify("1", "paid");
  EXPECT_THAT(parked(), HasSubstr("not captured"));
  const quadrille::SystemClock clock;
  quadrille::runtime::Acts acts(*store_, clock, {"garage", "contract"}, {"operator", "it is captured"});
  EXPECT_TRUE(acts.settle_call(as_owner("SELECT name FROM quadrille.calls WHERE step = 'FinishCharge'"), "true"));
  EXPECT_TRUE(records("1", "Charged"));
}

TEST_F(LaterResults, FailureAfterASuccessIsParkedAlsoIfItsChangesFindNothing) {
  garage_.on_failure = [](Step& step) {
    static_cast<void>(step.take("fee", 1));
    step.query<int>("UPDATE orders SET cents = 0 WHERE id < 0 RETURNING cents");
  };
  start(garage_);
  book("now", "Handed");
  notify("now", "failed");
  EXPECT_THAT(parked(), HasSubstr("it reports the failure of a payment that has succeeded"));
}

TEST_F(LaterResults, ChangesOfAWithdrawalPrecedeTheLateSuccessThatOvertakesIt) {
  garage_.withdraw = [this](Step& step) {
    step.query("UPDATE orders SET cents = 2 * cents WHERE id = 1");
    step.call("withdraw",
              [&](const std::string&) {
                if (++garage_.captures > 1) throw quadrille::RetryAfter(std::chrono::hours(1), "too many requests");
                throw quadrille::Error(quadrille::Disposition::park, "wrong token",
                                       quadrille::ReasonClass::configuration);
              },
              {.keeps_keys = std::chrono::hours(6)});
  };
  start(garage_);
  book("1");
  post("/cancel", {{"id", "1"}});
  ASSERT_TRUE(quadrille::eventually([&] { return garage_.captures == 2; }));
  notify("1", "paid");
  EXPECT_TRUE(records("1", "LateChargeUndone"));
  EXPECT_THAT(listed(), ::testing::IsEmpty());
  EXPECT_EQ(as_owner("SELECT cents FROM orders WHERE id = 1"), "21");
  EXPECT_EQ(garage_.captures, 2);
}

TEST_F(LaterResults, CancellationPassesAChargeThatWaitsForItsLimit) {
  settings_.step_limits["Charge"].rate = 1.0 / 3600;
  start(garage_);
  book("first");
  book("second", "Booked");
  ASSERT_TRUE(reads("SELECT count(*) FROM quadrille.waiting WHERE key = 'second'", "1"));
  book("third", "Booked");
  ASSERT_TRUE(reads("SELECT count(*) FROM quadrille.waiting WHERE key = 'third'", "1"));
  for (const auto* id : {"second", "third"}) {  // the poller has taken only the first of them
    const auto response = post("/cancel", {{"id", id}});
    EXPECT_LT(response.status, 300) << id << response.body;
  }
  EXPECT_TRUE(records("third", "Refused"));
}

}  // namespace
}  // namespace hire
