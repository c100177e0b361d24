#include "runtime/http_api/sql_list.hpp"
#include "system/http_api/lists.hpp"

namespace stall {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;

TEST_F(Lists, NextLeadsThroughAllRowsOnce) {
  start();
  std::vector<std::size_t> sizes;
  int id = 0;
  for (std::string next = "/orders?account=ada"; !next.empty();) {
    const auto page = body_of(next);
    sizes.push_back(page.at("items").size());
    for (const auto& item : page.at("items")) {
      ++id;
      EXPECT_EQ(item, json({{"id", std::to_string(id)}, {"cents", 10 * id}}));
    }
    next = page.value("next", "");
  }
  EXPECT_THAT(sizes, ::testing::ElementsAre(50, 50, 20));
  EXPECT_EQ(get("/orders?min_cents=1190&limit=1&account=ada").body,
            R"({"items":[{"id":"119","cents":1190}],"next":"/orders?account=ada&limit=1&min_cents=1190&offset=1"})"
            "\n");
  EXPECT_FALSE(body_of("/orders?account=ada&limit=120").contains("next"));
  EXPECT_EQ(body_of("/orders?account=bob+%26+co%2B")["items"].size(), 1U);
  EXPECT_EQ(get("/orders?account=ada'%20OR%20'1'='1").body, "{\"items\":[]}\n");
}

TEST_F(Lists, SharesItsPathWithACommandAndAView) {
  edge_.view<Counter::Folded>("/orders", [](const std::string& key, const auto&) {
    return quadrille::testing::message<Text>("text: '" + key + "'");
  });
  edge_.list<OrderRow>("/orders/all", "SELECT * FROM orders ORDER BY id DESC;\n");
  start();
  EXPECT_EQ(order("7").get_header_value("Location"), "/orders/7");
  EXPECT_EQ(body_of("/orders/7")["text"], "7");
  EXPECT_EQ(body_of("/orders?account=ada")["items"][0]["id"], "1");
  EXPECT_EQ(body_of("/orders/all")["items"][0]["id"], "121");
  EXPECT_EQ(send({.method = "DELETE", .path = "/orders"}).get_header_value("Allow"), "POST, GET");
}

TEST_F(Lists, ParametersAndColumnsKeepTheirValues) {
  edge_.list<EveryColumn>("/columns",
                          "SELECT '{\"flag\": true}'::jsonb AS nested, convert_to(repeat('abc', 30), 'UTF8') AS blob, "
                          "ARRAY[1, 2] AS tags, interval '-90.5 s' AS age, 12.50 AS price, NULL AS absent, "
                          "NULL::int AS count, 'hidden' AS extra ORDER BY 3");
  start();
  EXPECT_EQ(body_of("/echo?text=%C3%A4%22&small=-5&large=18446744073709551615&ratio=0.25&flag=false&colour=RED&"
                    "time=2030-01-31T12:00:00.5%2B01:00")["items"][0],
            json::parse(R"({"text": "ä\"", "small": -5, "large": "18446744073709551615", "ratio": 0.25, "flag": false,
                            "colour": "RED", "time": "2030-01-31T11:00:00.500Z"})"));
  EXPECT_EQ(body_of("/echo")["items"][0], json::object());
  auto row = body_of("/columns")["items"][0];
  EXPECT_THAT(row.value("blob", ""), ::testing::MatchesRegex("(YWJj){30}"));
  row.erase("blob");
  EXPECT_EQ(row, json::parse(R"({"nested": {"flag": true}, "tags": ["1", "2"], "age": "-90.500s", "price": "12.50",
                                 "count": 0})"));
}

TEST_F(Lists, ElementsOfArraysAreConvertedLikeColumns) {
  edge_.list<EveryArray>("/arrays",
                         "SELECT ARRAY['B', '\\x00ff']::bytea[] AS blobs, ARRAY[interval '-90.5 s'] AS ages, "
                         "ARRAY[timestamp '2030-01-31 11:00'] AS times ORDER BY 1");
  edge_.list<EveryArray>("/json",
                         "SELECT '[\"Qg==\", \"AP8=\"]'::jsonb AS blobs, ARRAY['-90.5s'] AS ages, "
                         "ARRAY[timestamptz '2030-01-31 12:00+01'] AS times ORDER BY 1");
  start();
  const auto row =
      json::parse(R"({"blobs": ["Qg==", "AP8="], "ages": ["-90.500s"], "times": ["2030-01-31T11:00:00Z"]})");
  EXPECT_EQ(body_of("/arrays")["items"][0], row);
  EXPECT_EQ(body_of("/json")["items"][0], row);
}

TEST_F(Lists, TimesAreComparedAsInstants) {
  edge_.list<Since, Text>("/times",
                          "SELECT 'row' AS text FROM (VALUES (timestamp '2030-01-31 11:00')) AS t (at) "
                          "WHERE at >= $1 ORDER BY 1");
  edge_.list<Since, Text>("/day", "SELECT $1::date AS text ORDER BY 1");
  start();
  for (const auto& [time, rows] : std::map<std::string, std::size_t>{{"2030-01-31T11:00:00Z", 1},
                                                                     {"2030-01-31T13:00:00%2B02:00", 1},
                                                                     {"2030-01-31T13:00:00.000001%2B02:00", 0},
                                                                     {"2030-01-31T06:00:00-05:30", 0}})
    EXPECT_EQ(body_of("/times?since=" + time).at("items").size(), rows) << time;
  EXPECT_EQ(body_of("/day?since=2030-02-01T01:00:00%2B02:00")["items"][0]["text"], "2030-01-31");
}

TEST_F(Lists, InvalidParametersGetCauseAndFix) {
  edge_.list<Text, Text>("/uuids", "SELECT $1::uuid AS text ORDER BY 1");
  start();
  for (const auto& [address, detail] : std::map<std::string, std::string>{
           {"/orders", "`account` is missing"},
           {"/orders?acount=ada", "`acount` is unknown. This list takes `account`, `min_cents`, `limit`, `offset`."},
           {"/orders?account=ada&account=bob", "`account` is repeated"},
           {"/orders?account=a%00", "`account` must be percent-encoded UTF-8"},
           {"/orders?account=%E4", "`account` must be percent-encoded UTF-8"},
           {"/orders?account=ada&min_cents=1.5", "`min_cents` must be a whole number"},
           {"/orders?account=ada&min_cents=", "`min_cents` must be a whole number"},
           {"/orders?account=ada&limit=0", "`limit` must be a whole number from 1 to 1000"},
           {"/orders?account=ada&limit=1001", "`limit` must be"},
           {"/orders?account=ada&offset=-1", "`offset` must be"},
           {"/echo?large=-1", "`large` must be a whole number from 0"},
           {"/echo?ratio=1,5", "`ratio` must be a number"},
           {"/echo?flag=yes", "`flag` must be true or false"},
           {"/echo?colour=1", "`colour` must be one of NO_COLOUR, RED"},
           {"/echo?time=2030-01-31T12:00:00+01:00", "write a plus sign as %2B"},
           {"/uuids?text=7", "`text` must be a valid value of the type uuid"}})
    expect_problem(address, 400, detail);
}

TEST_F(Lists, PageEndsBeforeOneMebibyte) {
  edge_.list<Text, Text>("/wide", "SELECT repeat('x', $1::int) AS text FROM orders ORDER BY id");
  start();
  const auto page = body_of("/wide?text=400000");
  EXPECT_EQ(page.at("items").size(), 2U);
  EXPECT_EQ(page.at("next"), "/wide?text=400000&offset=2");
  expect_problem("/wide?text=1100000&limit=1", 500, "log");
}

TEST_F(Lists, FaultyDeclarationStopsTheStart) {
  const auto store = quadrille::postgres::connect(postgres_);
  const quadrille::runtime::Callers callers(edge_, "");
  // A start that fails takes long, so only the last two cases go through one.
  std::function<void()> check = [&] { quadrille::runtime::SqlList(edge_.lists().front(), *store, callers).check(); };
  const auto expect_stop = [&](const std::function<void(quadrille::Edge&)>& declare, const std::string& cause) {
    edge_ = {};
    declare(edge_);
    const auto error = quadrille::servers::error_of(check);
    EXPECT_EQ(error.disposition(), quadrille::Disposition::stop);
    EXPECT_THAT(error.what(), ::testing::AllOf(HasSubstr("/bad"), HasSubstr(cause)));
    stop();
  };
  as_owner("CREATE TABLE secrets (id int, cents int)");
  for (const auto& faulty : std::map<std::string, std::string>{
           {"SELECT * FROM orders WHERE account = $1", "no ORDER BY"},
           {"SELEKT $1 ORDER BY 1", "syntax error"},
           {"SELECT * FROM order_list WHERE id = $1 ORDER BY 1", "\"order_list\" does not exist"},
           {"SELECT * FROM secrets WHERE id = $1 ORDER BY 1", "GRANT SELECT ON TABLE secrets"},
           {"SELECT id FROM orders WHERE account = $1 ORDER BY 1", "column \"cents\" does not exist"},
           {"SELECT id, account AS cents FROM orders WHERE id = $1 ORDER BY 1", "a column of a matching type"},
           {"SELECT * FROM orders ORDER BY 1", "uses 1 parameter"},
           {"SELECT * FROM orders WHERE id = $1 AND cents = $2 ORDER BY 1", "uses 1 parameter"},
           {"SELECT * FROM orders WHERE id = $1 ORDER BY 1 FOR UPDATE", "read-only transaction"},
           {"WITH d AS (DELETE FROM orders WHERE id = $1 RETURNING *) SELECT * FROM d ORDER BY 1", "data-modifying"}})
    expect_stop([&](auto& edge) { edge.template list<Text, OrderRow>("/bad", faulty.first); }, faulty.second);
  const std::string valid = "SELECT 'a' AS text ORDER BY 1";
  expect_stop([&](quadrille::Edge& edge) { edge.list<PagedQuery, Text>("/bad", valid); }, "selects the page");
  expect_stop([&](quadrille::Edge& edge) { edge.list<EveryColumn, Text>("/bad", valid); }, "cannot be a query");
  check = [&] { start(); };
  expect_stop([&](quadrille::Edge& edge) { edge.list<OrderRow>("/bad", valid); }, "does not exist");
  expect_stop(
      [&](quadrille::Edge& edge) {
        for (int i = 0; i < 2; ++i) edge.list<Text>("/bad", valid);
      },
      "two lists");
}

TEST_F(Lists, FailureWritesNothingAndShowsItsCauseOnlyInTheLog) {
  as_owner("CREATE FUNCTION purge() RETURNS text LANGUAGE sql AS 'DELETE FROM orders RETURNING account'");
  edge_.list<Text>("/purge", "SELECT purge() AS text ORDER BY 1");
  edge_.list<OrderRow>("/negative", "SELECT id, -cents AS cents FROM orders ORDER BY id");
  edge_.list<OrderQuery, Text>(
      "/cast", "SELECT account::int + $2 + cents::numeric / 0 AS text FROM orders WHERE account = $1 ORDER BY id");
  ::testing::internal::CaptureStderr();
  start();
  for (const auto* address : {"/purge", "/negative", "/cast?account=ada&min_cents=1"})
    expect_problem(address, 500, "Nothing was done. See the service's log for details.");
  as_owner("REVOKE SELECT ON orders FROM quadrille_service");
  expect_problem("/orders?account=ada", 500, "Nothing was done. See the service's log for details.");
  stop();
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::AllOf(HasSubstr("read-only transaction"), HasSubstr("does not fit stall.OrderRow"),
                               HasSubstr("(personal)"), HasSubstr("permission denied"),
                               Not(::testing::ContainsRegex("[^0-9a-f]ada[^0-9a-f]"))));  // not within a trace id
  EXPECT_EQ(as_owner("SELECT count(*) FROM orders"), "121");
}

TEST_F(Lists, LeavesNothingInTheSession) {
  postgres_.connections = settings_.database_connections = 1;
  expect_clean_session();
}

TEST_F(Lists, NeedsTheCallerIfCommandsDo) {
  settings_.http_caller = "X-User";
  EXPECT_THAT([&] { start(); }, ::testing::ThrowsMessage<quadrille::Error>(::testing::HasSubstr(
                                    R"(edge.caller_field<OrderQuery>("FIELD");  or  edge.open_to_all("/orders");)")));
  edge_.open_to_all("/orders");
  edge_.open_to_all("/echo");
  start();
  expect_problem("/orders?account=ada", 401, "X-User");
  EXPECT_EQ(send({.method = "GET", .path = "/orders?account=ada", .headers = {{"X-User", "ada"}}}).status, 200);
}

}  // namespace
}  // namespace stall
