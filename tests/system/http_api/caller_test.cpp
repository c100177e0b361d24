#include "runtime/http_api/openapi.hpp"
#include "system/http_api/licence.hpp"

namespace licence {
namespace {

using State = Sales::State;
using Folded = Sales::Folded;

void keep_customers_apart(quadrille::Edge& edge) {
  edge.caller_field<BuyLicence>("account");
  edge.caller_field<SaleQuery>("account");
  edge.access<Folded>([](const std::string& caller, const State& sale) {
    return caller == sale.last<Bought>().account() || caller == "support";
  });
  edge.access<Folded>(
      "/cancel", [](const std::string& caller, const State& sale) { return caller == sale.last<Bought>().account(); });
}

class Customers : public Shop {
 protected:
  Customers() {
    settings_.http_caller = "X-User";
    keep_customers_apart(edge_);
    edge_.view<Folded>("/sales", [](const std::string&, const State& sale, const std::string& caller) {
      auto view = quadrille::from<SaleView, "seen_by">(sale.last<Bought>());
      view.set_seen_by(caller);
      return view;
    });
    edge_.view<Folded>("/plain", [](const std::string&, const State&) { return SaleView(); });
    edge_.list<SaleQuery, stall::OrderRow>(
        "/sales", "SELECT * FROM orders WHERE account = $1 AND cents >= coalesce($2::int, 0) ORDER BY id");
  }
  httplib::Response get_as(const std::string& caller, const std::string& address) {
    return send({.method = "GET", .path = address, .headers = {{"X-User", caller}}});
  }
  httplib::Response post_as(const std::string& caller, const std::string& path, const std::string& body) {
    return post(path, body, {{"X-User", caller}});
  }
};

TEST_F(Customers, CommandGetsTheCallerAndNoBodyOverridesIt) {
  start();
  const auto refused = post_as("ada", "/sales", R"({"sale_id": "1", "account": "bob"})");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body, ::testing::HasSubstr("field account is set to the caller's identity"));
  EXPECT_EQ(post("/sales", R"({"sale_id": "1", "account": "bob"})").status, 401);
  EXPECT_EQ(post_as("ada", "/sales", R"({"sale_id": "1"})").status, 201);
  EXPECT_EQ(post_as("ada", "/sales", R"({"sale_id": "2", "account": "ada"})").status, 201);
  EXPECT_EQ(get_as("support", "/sales/1").body, "{\"account\":\"ada\",\"seen_by\":\"support\"}\n");
}

TEST_F(Customers, ReadAndCancelOnlyTheirOwnSales) {
  start();
  const auto saga = nlohmann::json::parse(post_as("ada", "/sales", R"({"sale_id": "1"})").body).value("saga_id", "");
  ASSERT_TRUE(reaches("1", "Bought Requested"));
  for (const auto& address : std::vector<std::string>{"/sales/1", "/plain/1", "/quadrille/sagas/" + saga + "?key=1"}) {
    EXPECT_EQ(get_as("ada", address).status, 200) << address;
    EXPECT_EQ(get_as("bob", address).status, 404) << address;
    EXPECT_EQ(get(address).status, 401) << address;
  }
  const auto while_it_waits = post_as("bob", "/cancel", R"({"sale_id": "1"})");
  EXPECT_EQ(while_it_waits.status, 404);
  EXPECT_EQ(post_as("support", "/cancel", R"({"sale_id": "1"})").status, 404) << "although it may see the sale";
  EXPECT_EQ(post_as("bob", "/sales", R"({"sale_id": "1"})").status, 404);
  EXPECT_EQ(history("1"), "Bought Requested");
  EXPECT_EQ(post_as("ada", "/cancel", R"({"sale_id": "1"})").status, 201);
  const auto refusals = [this] {  // field 18 of a step record has the outcome REFUSED
    return as_owner("SELECT count(*) FROM quadrille.step_records WHERE position('\\x900107'::bytea IN record) > 0");
  };
  EXPECT_EQ(post_as("ada", "/cancel", R"({"sale_id": "1"})").status, 410);
  EXPECT_EQ(refusals(), "1");
  EXPECT_EQ(post_as("bob", "/cancel", R"({"sale_id": "1"})").body, while_it_waits.body) << "it tells nothing";
  EXPECT_EQ(refusals(), "1") << "a stranger leaves nothing in the saga's records";
}

TEST_F(Customers, AStaleIfMatchChangesNothing) {
  start();
  ASSERT_EQ(post_as("ada", "/sales", R"({"sale_id": "1"})").status, 201);
  ASSERT_TRUE(reaches("1", "Bought Requested"));
  EXPECT_EQ(post("/cancel", R"({"sale_id": "1"})", {{"X-User", "ada"}, {"If-Match", "\"1\""}}).status, 412);
  EXPECT_EQ(post("/cancel", R"({"sale_id": "1"})", {{"X-User", "ada"}, {"If-Match", "\"2\""}}).status, 201);
}

TEST_F(Customers, ListGetsTheCallerAndNoParameterOverridesIt) {
  start();
  EXPECT_EQ(get_as("bob & co+", "/sales").body, "{\"items\":[{\"id\":\"121\",\"cents\":1210}]}\n");
  EXPECT_EQ(nlohmann::json::parse(get_as("ada", "/sales?min_cents=1190&limit=1").body)["next"],
            "/sales?limit=1&min_cents=1190&offset=1");
  EXPECT_EQ(get_as("eve", "/sales?account=ada").status, 400);
  const auto document = nlohmann::json::parse(quadrille::runtime::openapi_document(sales_, edge_));
  EXPECT_EQ(document["paths"]["/sales"]["get"]["parameters"][0]["name"], "min_cents");
}

TEST_F(Customers, DuringDevelopmentARequestNamesItsCallerAndTheRulesHold) {
  settings_.http_caller = "";
  settings_.http_dev_caller = "ada";
  settings_.http = "0.0.0.0:0";
  expect_no_start("other machines can reach");
  settings_.http = "127.0.0.1:0";
  start();
  EXPECT_EQ(post("/sales", R"({"sale_id": "1"})").status, 201);
  EXPECT_EQ(post("/sales", R"({"sale_id": "2", "account": "bob"})").status, 201);
  EXPECT_EQ(post_as("eve", "/sales", R"({"sale_id": "3", "account": "bob"})").status, 400);
  EXPECT_EQ(get("/sales/1").body, "{\"account\":\"ada\",\"seen_by\":\"ada\"}\n");
  EXPECT_EQ(get("/sales/2").status, 404);
  EXPECT_EQ(get_as("bob", "/sales/2").status, 200);
  EXPECT_EQ(body_of("/sales?account=bob%20%26%20co%2B")["items"].size(), 1U);
  EXPECT_EQ(get_as("eve", "/sales?account=ada").status, 400);
}

TEST_F(Customers, EachRouteAnswersOnlyTheOwnerAndHidesWhetherASaleExists) {
  start();
  const auto saga = nlohmann::json::parse(post_as("ada", "/sales", R"({"sale_id": "1"})").body).value("saga_id", "");
  ASSERT_TRUE(reaches("1", "Bought Requested"));
  const auto statuses = [&](const std::string& caller, const std::string& sale) {
    const auto command = nlohmann::json{{"sale_id", sale}}.dump();
    return std::vector{get_as(caller, "/sales/" + sale).status,
                       get_as(caller, "/plain/" + sale).status,
                       get_as(caller, "/quadrille/sagas/" + saga + "?key=" + sale).status,
                       get_as(caller, "/sales?account=ada").status,
                       post_as(caller, "/cancel", command).status,
                       post_as(caller, "/sales", command).status};
  };
  using ::testing::ElementsAre;
  for (const auto* sale : {"1", "new"}) EXPECT_THAT(statuses("", sale), ::testing::Each(401)) << sale;
  EXPECT_THAT(statuses("bob", "1"), ElementsAre(404, 404, 404, 400, 404, 404));
  EXPECT_EQ(history("1"), "Bought Requested");
  EXPECT_THAT(statuses("bob", "new"), ElementsAre(404, 404, 404, 400, 404, 201));
  EXPECT_THAT(statuses("ada", "1"), ElementsAre(200, 200, 200, 200, 201, 409));
}

TEST_F(Customers, TheRuleOfAPathIsAskedForANewAggregateToo) {
  edge_.access<Folded>("/sales", [](const std::string& caller, const State&) { return caller == "clerk"; });
  start();
  EXPECT_EQ(post_as("bob", "/sales", R"({"sale_id": "1"})").status, 404);
  EXPECT_EQ(history("1"), "");
  EXPECT_EQ(post_as("clerk", "/sales", R"({"sale_id": "1"})").status, 201);
}

TEST_F(Shop, TheGeneralRuleGetsTheKeyAndTheEmptyStateAndRefusesIfItThrows) {
  settings_.http_caller = "X-User";
  edge_.open_to_all("/sales");
  edge_.open_to_all("/cancel");
  edge_.view<Folded>("/plain", [](const std::string&, const State&) { return SaleView(); });
  edge_.access<Folded>([](const std::string& caller, const std::string& key, const State& sale) {
    return caller == "auditor" ? sale.last<Paid>().sale_id() == key : key.starts_with(caller + "-");
  });
  start();
  const auto buy = [&](const char* caller) {
    return post("/sales", R"({"sale_id": "ada-1"})", {{"X-User", caller}}).status;
  };
  EXPECT_EQ(buy("bob"), 404);
  EXPECT_EQ(buy("auditor"), 404);
  EXPECT_EQ(history("ada-1"), "");
  EXPECT_EQ(buy("ada"), 201);
  EXPECT_EQ(send({.method = "GET", .path = "/plain/ada-1", .headers = {{"X-User", "auditor"}}}).status, 404);
}

TEST_F(Shop, AViewThatReadsAnAbsentEventFailsAsTheServersFault) {
  edge_.view<Folded>("/paid", [](const std::string&, const State& sale) { return sale.last<Paid>(); });
  start();
  ASSERT_EQ(post("/sales", R"({"sale_id": "1", "account": "ada"})").status, 201);
  EXPECT_EQ(get("/paid/1").status, 500);
}

TEST_F(Shop, StartsOutsideLoopbackOnlyIfItIsToldWhoMayCall) {
  settings_.http = "0.0.0.0:0";
  expect_no_start("set --http-caller to the header in which your proxy names the caller, or to none");
  settings_.http_caller = "X-User";
  expect_no_start(R"(edge.caller_field<BuyLicence>("FIELD");  or  edge.open_to_all("/sales");)");
  settings_.http = "127.0.0.1:0";
  settings_.http_caller = "none";
  start();
  EXPECT_EQ(post("/sales", R"({"sale_id": "1", "account": "ada"})").status, 201);
}

TEST_F(Shop, ACommandThatContinuesASagaNeedsARuleOfItsOwn) {
  const auto anybody = [](const std::string&, const State&) { return true; };
  settings_.http_caller = "X-User";
  edge_.caller_field<BuyLicence>("account");
  edge_.access<Folded>(anybody);
  expect_no_start(R"(edge.access<Folded>("/cancel", FUNCTION);)");
  edge_.access<Folded>("/cancle", anybody);
  expect_no_start(R"(access("/cancle"): name the path of a command route)");
}

TEST_F(Customers, MissingHeaderOrWrongFieldStopsTheStart) {
  for (const auto* setting : {"", "none"}) {
    settings_.http_caller = setting;
    expect_no_start("the routes have access rules; set --http-caller");
  }
  settings_.http_caller = "X-User";
  for (const std::string name : {"acount", "at_once"}) {
    edge_.caller_field<BuyLicence>(name);
    expect_no_start("caller_field<licence.BuyLicence>: '" + name + "' is not one of its single string fields");
  }
  keep_customers_apart(edge_);
  edge_.caller_field<Bought>("account");
  expect_no_start("caller_field<licence.Bought>: name the message of a command route");
}

}  // namespace
}  // namespace licence
