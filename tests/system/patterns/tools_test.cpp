#include "support/program.hpp"
#include "system/patterns/pattern_system.hpp"

#include <gmock/gmock.h>

namespace patterns {
namespace {

using quadrille::tool;
using ::testing::HasSubstr;

class PatternTools : public PatternSystem {
 protected:
  void start_tracked(const std::vector<std::string>& names) {
    prepare(names, true);
    system_->start_all();
    system_->await_all_ready();
  }
  quadrille::Answer online(std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--nats-url", system_->nats_url("deployer")});
    return tool(arguments);
  }
  void expect_tracked(const std::multiset<std::string>& expected) {
    std::multiset<std::string> listed;
    eventually([&] {
      const auto answer = httplib::Client("http://" + system_->http("tracker")).Get("/api/sagas");
      if (!answer || answer->status != 200) return false;
      listed.clear();
      for (const auto page = json::parse(answer->body); const auto& row : page.at("sagas"))
        listed.insert(row.value("key", "") + " " + row.value("state", ""));
      return listed == expected;
    });
    EXPECT_EQ(listed, expected);
  }
  void expect_in_tracker(const std::string& path, const std::string& text) {
    std::string body;
    EXPECT_TRUE(eventually([&] {
      if (const auto answer = httplib::Client("http://" + system_->http("tracker")).Get(path)) body = answer->body;
      return body.find(text) != std::string::npos;
    })) << body;
  }
  void expect_replayed(const std::string& key, const std::string& participant) {
    const auto answer = online({"debug", key, "--program", folder_.path() / participant});
    EXPECT_THAT(answer.output, ::testing::Not(HasSubstr("no history from store")));
    EXPECT_EQ(answer.exit_code, 0) << answer.output;
  }
  std::string expect_conforming(const std::string& design) {
    const auto answer = online({"conform", "tests/support/patterns/" + design, "-I", "tests/support/patterns"});
    EXPECT_EQ(answer.exit_code, 0) << answer.output;
    return answer.output;
  }
  /// Stops the participant and replaces one database with a copy of another.
  void copy_database(const std::string& participant, const std::string& from, const std::string& to) {
    system_->process(participant).stop();
    connections_.clear();
    pqxx::connection admin(system_->owner_url(participant) + " dbname=postgres");
    pqxx::nontransaction(admin).exec("DROP DATABASE IF EXISTS " + to + " WITH (FORCE)");
    pqxx::nontransaction(admin).exec("CREATE DATABASE " + to + " TEMPLATE " + from);
  }
  void restore(const std::string& design, const std::string& participant) {
    ASSERT_TRUE(eventually([&] { return sql(participant, "SELECT count(*) FROM quadrille.outbox") == 0; }));
    copy_database(participant, "backup", participant);
    std::vector<std::string> arguments{"recover",   "tests/support/patterns/" + design,
                                       "-I",        "tests/support/patterns",
                                       "--apply",   "--accept",
                                       "--program", participant + "=" + (folder_.path() / participant).string()};
    for (const auto& service : system_->services())
      arguments.insert(arguments.end(), {"--database-url", system_->owner_url(service.participant)});
    const auto answer = online(arguments);
    ASSERT_EQ(answer.exit_code, 0) << answer.output;
    if (design == "seats") {
      EXPECT_THAT(answer.output, HasSubstr("checkout: acknowledged webhooks"));
    }
    start({participant});
  }
};

TEST(PatternDiagrams, AreThoseOfTheManualAndReachTheEnd) {
  for (const std::string design : {"basket", "credit", "dunning", "loan", "retail", "seats", "trip"}) {
    const auto folder = "tests/support/patterns/" + design;
    EXPECT_EQ(tool({"graph", folder, "-I", "tests/support/patterns", "--format", "mermaid"}).output,
              quadrille::content(quadrille::root() / folder / "flow.mermaid"));
    EXPECT_THAT(tool({"graph", folder, "-I", "tests/support/patterns", "--format", "svg"}).output,
                HasSubstr("COMPLETED"));
  }
}

TEST_F(PatternTools, FollowSagasOnASharedAggregate) {
  start_tracked({"orders", "customers"});
  post("customers", "/Enrol", {{"customer_id", "c"}, {"limit", 100}});
  for (const auto* order : {"a", "b"})
    post("orders", "/Open", {{"order_id", order}, {"customer_id", "c"}, {"cents", 60}}, {{"Prefer", "wait=30"}});
  expect_tracked({"a COMPLETED", "b CANCELLED"});
  expect_replayed("b", "orders");
  expect_replayed("b", "customers");
  expect_conforming("credit");
}

TEST_F(PatternTools, FollowFanOuts) {
  start_tracked({"baskets", "stock"});
  supply("stock", "('box', 9), ('pen', 9)");
  post("baskets", "/Place", {{"id", "a"}, {"skus", {"pen", "pen", "ink"}}});
  post("baskets", "/Place", {{"id", "b"}});
  expect_tracked({"a CANCELLED", "b COMPLETED"});
  expect_replayed("a", "baskets");
  expect_replayed("a", "stock");
  EXPECT_THAT(expect_conforming("basket"), ::testing::Not(HasSubstr("QDR203")));
}

TEST_F(PatternTools, FollowCommandsLoopsJoinsAndExternalEvents) {
  start_tracked({"loans", "invoices", "quotes", "billing"});
  store_publishes("basket.bought", 7);
  for (int number = 0; const auto* path : {"/Lend", "/Renew", "/Renew", "/TakeBack"}) {
    httplib::Client client("http://" + system_->http("loans"));
    client.set_read_timeout(100);
    ASSERT_TRUE(
        client.Post(path, {{"Idempotency-Key", std::to_string(++number)}}, R"({"id": "book"})", "application/json"));
  }
  post("quotes", "/Ask", {{"id", "trip"}});
  post("invoices", "/Issue", {{"id", "bill"}});
  ASSERT_TRUE(eventually([&] {
    sql("invoices", "UPDATE quadrille.deadlines SET due_at = now() - interval '1 s'");
    return events("invoices", "Abandoned") == 1 && events("billing", "Billed") == 1;
  }));
  store_publishes("parcel.packed", 7);
  expect_tracked({"book COMPLETED", "trip COMPLETED", "bill CANCELLED", "7 COMPLETED"});
  expect_replayed("book", "loans");
  expect_replayed("trip", "quotes");
  expect_replayed("bill", "invoices");
  expect_replayed("7", "billing");
}

TEST_F(PatternTools, AnUnreadableReplyMakesItsSagaStuckUntilItIsEdited) {
  start_tracked({"billing"});
  store_publishes("basket.bought", 7);
  ASSERT_TRUE(records("billing", "Billed", 1));
  expect_in_tracker("/api/sagas", "store.Pack");
  json reply{{"type", "parcel.packed"}, {"data", {{"order_id", 7}}}};
  ASSERT_TRUE(store_->request({"store.events", {}, reply.dump()}, std::chrono::minutes(1)));
  expect_tracked({"7 STUCK"});

  const auto id = pqxx::nontransaction(connections_.at("billing"))
                      .exec("SELECT message_id FROM quadrille.waiting")
                      .at(0)[0]
                      .as<std::string>();
  const auto parked = [&](const std::string& verb, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"parked", verb, "--participant", "billing", "--message", id});
    return online(arguments).output;
  };
  EXPECT_THAT(parked("show", {}),
              ::testing::AllOf(HasSubstr(R"("key": "7")"), ::testing::Not(HasSubstr("parcel.packed"))));
  EXPECT_THAT(parked("show", {"--personal"}), HasSubstr("parcel.packed"));
  reply["id"] = 1;
  std::ofstream(folder_.path() / "edit.json") << reply;
  EXPECT_THAT(parked("retry", {"--payload", folder_.path() / "edit.json", "--who", "test", "--why", "add the id"}),
              HasSubstr(id));
  expect_tracked({"7 COMPLETED"});
  expect_replayed("7", "billing");
}

TEST_F(PatternTools, CancelLeavesALoopAtOnce) {
  start_tracked({"fees"});
  const std::string saga = json::parse(post("fees", "/Assess", {{"id", "a"}}).body).at("saga_id");
  expect_in_tracker("/api/sagas/" + saga, "as the last round of its loop");
  const auto token = folder_.path() / "system" / "tracker-token";
  const auto cancelled = tool({"saga", "cancel", saga, "--why", "waived", "--who", "ada", "--tracker",
                               "http://" + system_->http("tracker"), "--token-file", token.string()});
  ASSERT_EQ(cancelled.exit_code, 0) << cancelled.output;
  expect_tracked({"a CANCELLED"});
  EXPECT_EQ(sql("fees", "SELECT count(*) FROM quadrille.events WHERE type LIKE '%Invoiced'"), 1);
}

TEST_F(PatternTools, RecoverRestoresWaitsButNotCancelledTimeouts) {
  start({"hall", "checkout"});
  supply("hall", "('seats', 10)");
  copy_database("checkout", "checkout", "backup");
  start({"checkout"});
  for (const auto* id : {"paid", "open"}) post("hall", "/Hold", {{"id", id}, {"count", 1}});
  ASSERT_TRUE(records("checkout", "PageOpened", 2));
  ASSERT_EQ(pay("paid", "1").status, 200);
  ASSERT_TRUE(records("checkout", "Paid", 1));
  restore("seats", "checkout");
  EXPECT_EQ(sql("checkout", "SELECT count(*) FROM quadrille.deadlines"), 1);
  EXPECT_EQ(pay("paid", "1").status, 200);
  EXPECT_EQ(pay("open", "2").status, 200);
  EXPECT_TRUE(records("hall", "Sold", 2));
  expect_conforming("seats");
}

TEST_F(PatternTools, ExternalEventsWorkWithExportedPermissionsAndAfterARestore) {
  quadrille::dev::System::Options options;
  options.nats_config =
      tool({"export", "tests/support/patterns/retail", "-I", "tests/support/patterns", "--format", "nats-permissions"})
          .output;
  options.nats_passwords = {{"deployer", "secret"}, {"billing", "secret"}};
  for (const std::string user : {"DEPLOYER", "OPERATOR", "TRACKER", "BILLING", "STORE"})
    options.nats_environment[user + "_PASSWORD"] = "secret";
  prepare({"billing"}, false, options);
  store_publishes("basket.bought", 1);  // before the deployment
  ASSERT_EQ(online({"deploy", "tests/support/patterns/retail", "-I", "tests/support/patterns"}).exit_code, 0);
  start({"billing"});
  copy_database("billing", "billing", "backup");
  start({"billing"});
  store_publishes("basket.bought", 20);
  ASSERT_TRUE(records("billing", "Billed", 1));
  restore("retail", "billing");
  store_publishes("basket.bought", 20);
  store_publishes("parcel.packed", 20);
  EXPECT_TRUE(records("billing", "Closed", 1));
  EXPECT_EQ(total("billing", "revenue"), 20);
}

}  // namespace
}  // namespace patterns
