// The rules for waits and cancellations, on steps that have SQL, resources and calls.
#include "garage.hpp"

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
    step.call("mail", [&](const std::string&) { ++garage_.captures; });
    step.give("points", 1);
    charged.set_account(
        step.sql(statements.at(step.key().substr(4)), std::vector{step.key()}).at(0).at(0).value_or(""));
    return charged;
  };
  start(garage_);
  for (const auto& [name, statement] : statements) {
    book("now-" + name, "Charged");
    book("due-" + name);
    for (const auto* when : {"now-", "due-", "due-"}) notify(when + name, "paid", "t1");
  }
  EXPECT_EQ(parked(), "");
  for (const auto& [name, statement] : statements) {
    notify("due-" + name, "paid", "t2");
    EXPECT_THAT(parked(), HasSubstr("ch_due-" + name + ": no step takes this notice"));
  }
  EXPECT_EQ(as_owner("SELECT count(*) FROM invoices"), "8");
  EXPECT_EQ(total("points"), "8");
  EXPECT_EQ(garage_.captures, 8);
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
    step.call("mail", [&](const std::string&) { ++garage_.captures; });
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

}  // namespace
}  // namespace hire
