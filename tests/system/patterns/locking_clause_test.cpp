// A query with FOR UPDATE is as safe as one without it.
#include "system/patterns/scripted_sales.hpp"

namespace patterns {
namespace {

class LockingClause : public ScriptedSales {};

TEST_F(LockingClause, LeavesMissingRowsProtected) {
  create("CREATE TABLE bookings (room int)");
  sell([](Step& step, int sale) {
    const int room = sale / 8;
    if (room % 2 == 0)
      return !step.query(
                      "INSERT INTO bookings SELECT $1 WHERE (SELECT count(*) FROM "
                      "(SELECT FROM bookings WHERE room = $1 FOR UPDATE) AS b) < 2 RETURNING room",
                      room)
                  .empty();
    if (step.query("SELECT FROM bookings WHERE room = $1 FOR UPDATE", room).size() >= 2) return false;
    return step.query("INSERT INTO bookings VALUES ($1)", room).empty();
  });
  EXPECT_EQ(sql("kiosk", "SELECT count(*) FROM bookings"), sales / 4);
}

TEST_F(LockingClause, BeforeACallLeavesLaterReadsProtected) {
  create("CREATE TABLE bookings (room int); INSERT INTO sales SELECT generate_series(0, 99)");
  sell([](Step& step, int sale) {
    step.query("SELECT FROM sales WHERE id = $1 FOR UPDATE", sale);
    step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    const auto [count] = step.query<int>("SELECT count(*) FROM bookings").at(0);
    return step.query("INSERT INTO bookings VALUES ($1)", count).empty();
  });
  EXPECT_EQ(sql("kiosk", "SELECT count(DISTINCT room) FROM bookings"), sales);
  EXPECT_EQ(sql("kiosk", "SELECT max(attempt) FROM quadrille.events"), 1);
}

TEST_F(LockingClause, OfSomeRowsLeavesTheOthersProtected) {
  create(
      "CREATE TABLE seats AS SELECT n AS id, CASE WHEN n >= 100 THEN n - 100 END AS owner FROM generate_series(0, 109) "
      "n");
  sell([](Step& step, int sale) {
    if (step.query("SELECT FROM seats WHERE owner = $1 ORDER BY id DESC FOR UPDATE", sale / 8).size() >= 2)
      return false;
    return step.query("UPDATE seats SET owner = $1 WHERE id = $2", sale / 8, sale).empty();
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales / 8);
}

class SecondCall : public ScriptedSales, public ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(ForUpdate, SecondCall, ::testing::Bool());

TEST_P(SecondCall, LeavesOverlappingRangesProtected) {
  create("CREATE TABLE nights (day int)");
  const std::string lock = GetParam() ? " FOR UPDATE" : "";
  sell([&](Step& step, int sale) {
    step.query("SELECT FROM sales WHERE id = $1" + lock, sale);
    step.call("tax", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    const int day = sale / 8 * 100 + sale % 8;
    if (!step.query("SELECT FROM nights WHERE day BETWEEN $1 - 10 AND $1 + 10" + lock, day).empty()) return false;
    step.query("INSERT INTO nights VALUES ($1)", day);
    return step.call("charge", [](const auto&) { return true; }, {.keeps_keys = std::chrono::hours(6)});
  });
  EXPECT_EQ(events("kiosk", "Charged"), sales / 8);
}

}  // namespace
}  // namespace patterns
