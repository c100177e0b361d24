#include "quadrille/pqxx.hpp"
#include "support/mock_collector.hpp"
#include "support/patterns/credit/steps.hpp"
#include "support/patterns/make.hpp"
#include "support/patterns/seats/steps.hpp"
#include "system/patterns/pattern_system.hpp"

#include <gmock/gmock.h>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using ::testing::HasSubstr;

class Interfaces : public PatternSystem {
 protected:
  std::multimap<std::string, std::string> settings_of(const std::string& name) {
    return {{"nats-url", system_->nats_url(name)}, {"database-url", system_->service_url(name)}, {"log-level", "warn"}};
  }
};

TEST_F(Interfaces, WebhookAnswersAndPreferWait) {
  start({"hall", "checkout"});
  supply("hall", "('seats', 10)");
  const json booking{{"id", "a/b c"}, {"count", 2}};
  const auto first = post("hall", "/Hold", booking, {{"Prefer", "wait=1"}});
  EXPECT_EQ(json::parse(first.body)["state"], "RUNNING");
  EXPECT_EQ(first.get_header_value("Preference-Applied"), "wait=1");
  EXPECT_EQ(json::parse(first.body)["verdict"], "RUNNING");
  ASSERT_TRUE(records("checkout", "PageOpened", 1));
  EXPECT_EQ(post("checkout", "/paid", {{"id", "1"}}, {{"X-Signature", "wrong"}}).status, 401);
  EXPECT_EQ(pay("a/b c", "").status, 400);
  for (int time = 0; time < 2; ++time) EXPECT_EQ(pay("a/b c", "1").status, 200);
  EXPECT_EQ(json::parse(post("hall", "/Hold", booking, {{"Prefer", "wait=30"}}).body)["event"], "seats.Sold");
  httplib::Client client("http://" + system_->http("hall"));
  client.set_read_timeout(100);
  const auto state = client.Get(first.get_header_value("Location"));
  ASSERT_TRUE(state);
  EXPECT_THAT(state->body, HasSubstr("COMPLETED"));
  EXPECT_EQ(events("checkout", "Paid"), 1);
}

TEST_F(Interfaces, HealthNamesAMissingExternalStreamAndImportsFollowItsSuccessor) {
  start({"billing"});
  const auto reports = [&](const std::string& text) {
    return eventually([&] {
      const auto answer = httplib::Client("http://" + system_->http("billing")).Get("/ready");
      return answer && json::parse(answer->body).value("imports", "").starts_with(text);
    });
  };
  ASSERT_TRUE(reports("failing"));
  ASSERT_TRUE(eventually(
      [&] { return content(system_->log("billing")).contains("imports fails: cannot import store.events"); }));
  store_publishes("basket.bought", 1);
  ASSERT_TRUE(records("billing", "Billed", 1));
  ASSERT_TRUE(reports("ok"));

  ASSERT_TRUE(store_->request({"$JS.API.STREAM.DELETE.STORE", {}, ""}, 60s));
  ASSERT_TRUE(reports("failing"));
  ASSERT_TRUE(store_->request({"$JS.API.STREAM.CREATE.SHOP", {}, R"({"name": "SHOP", "subjects": ["store.>"]})"}, 60s));
  store_publishes("basket.bought", 2);
  EXPECT_TRUE(records("billing", "Billed", 2));
  EXPECT_TRUE(reports("ok"));
}

TEST_F(Interfaces, LibrarySubmitsInsideTheCallersTransaction) {
  prepare({"orders", "customers"});
  start({"customers"});
  sql("orders", "CREATE TABLE public.carts (id text); GRANT ALL ON public.carts TO PUBLIC");
  const auto database_url = system_->service_url("orders");
  const auto nats_url = system_->nats_url("orders");
  const auto order = make<credit::OpenOrder>("order_id: 'o1' customer_id: 'c' cents: 60");
  pqxx::connection connection(database_url);

  credit::Orders orders;
  quadrille::Runtime runtime(orders, {{"nats-url", nats_url}, {"database-url", database_url}});
  runtime.start();

  const auto enrolled = post("customers", "/Enrol", {{"customer_id", "c"}, {"limit", 100}}, {{"Prefer", "wait=30"}});
  EXPECT_FALSE(enrolled.has_header("Preference-Applied")) << "it starts no saga";
  {
    pqxx::work undone(connection);
    EXPECT_THROW(runtime.submit(in_transaction(undone), "Open", credit::OpenOrder(), "invalid"), Error);
    EXPECT_EQ(runtime.submit(in_transaction(undone), "Open", order, "checkout-o1").key, "o1");
    EXPECT_TRUE(runtime.submit(in_transaction(undone), "Open", order, "checkout-o1").replayed);
  }
  EXPECT_EQ(events("orders", "Opened"), 0);

  pqxx::work work(connection);
  work.exec("INSERT INTO carts VALUES ('o1')");
  const auto receipt = runtime.submit(quadrille::in_transaction(work), "Open", order, "checkout-o1");
  work.commit();
  const auto result = runtime.wait(receipt, std::chrono::minutes(2));

  EXPECT_TRUE(result && result->completed);
  EXPECT_EQ(sql("orders", "SELECT count(*) FROM public.carts"), 1);
  runtime.stop();
  EXPECT_THROW(runtime.submit("Open", order, "later"), CommandRefused);
  runtime.start();
  EXPECT_EQ(runtime.submit("Open", order, "checkout-o1").saga_id, receipt.saga_id);
  const auto refused =
      runtime.wait(runtime.submit("Open", make<credit::OpenOrder>("customer_id: 'c' cents: 60"), "second"), 2min);
  EXPECT_TRUE(refused && !refused->completed);
  EXPECT_THROW(runtime.submit("Approve", order, "not a command"), Error);
  EXPECT_THROW(Runtime(orders, {{"no-such-setting", "1"}}), Error);
}

TEST_F(Interfaces, SubmitIsCountedOnlyIfItsCallerCommits) {
  prepare({"orders"});
  credit::Orders orders;
  auto settings = settings_of("orders");
  const int port = embedded::free_port();
  settings.erase("http");
  settings.emplace("http", "127.0.0.1:" + std::to_string(port));
  Runtime runtime(orders, settings);
  runtime.start();
  pqxx::connection connection(system_->service_url("orders"));
  for (const std::string key : {"undone", "undone", "kept"}) {
    pqxx::work work(connection);
    runtime.submit(in_transaction(work), "Open", make<credit::OpenOrder>("cents: 7 order_id: '" + key + "'"), key);
    if (key == "kept") work.commit();
  }
  std::string line;
  ASSERT_TRUE(eventually([&] {
    const auto metrics = httplib::Client("127.0.0.1", port).Get("/metrics");
    std::istringstream lines(metrics ? metrics->body : "");
    while (std::getline(lines, line))
      if (line.starts_with("step_done_total") && line.find("Opened") != std::string::npos) return !line.ends_with(" 0");
    return false;
  }));
  EXPECT_THAT(line, ::testing::EndsWith(" 1"));
}

TEST_F(Interfaces, SubmitInsideTheCallersTransactionExportsSpans) {
  struct Failing : credit::Orders {
    credit::Opened open(const credit::OpenOrder& order, Step&) override {
      if (order.order_id() == "broken") throw std::runtime_error("a private reason");
      return {};
    }
  } orders;
  prepare({"orders"});
  const support::MockCollector collector;
  auto settings = settings_of("orders");
  settings.emplace("otlp-endpoint", collector.url());
  Runtime runtime(orders, settings);
  runtime.start();
  pqxx::connection connection(system_->service_url("orders"));
  pqxx::work work(connection);
  EXPECT_ANY_THROW(runtime.submit(in_transaction(work), "Open", make<credit::OpenOrder>("order_id: 'broken'"), "1"));
  runtime.submit(in_transaction(work), "Open", make<credit::OpenOrder>("cents: 7"), "2");
  work.commit();
  EXPECT_TRUE(collector.await("credit.Opened"));
  EXPECT_TRUE(collector.await("the command failed"));
  EXPECT_EQ(collector.count("a private reason"), 0U);
}

TEST_F(Interfaces, TypedSqlWorksInBothKindsOfTransaction) {
  struct Querying : credit::Orders {
    credit::Opened open(const credit::OpenOrder& order, Step& step) override {
      using Bytes = std::vector<std::byte>;
      const Bytes bytes{std::byte{0}, std::byte{255}};
      const auto rows = step.query<std::int64_t, std::optional<std::string>>("SELECT $1::bigint * 2, $2::text",
                                                                             order.cents(), std::nullopt);
      EXPECT_EQ(rows.at(0), std::tuple(14, std::nullopt));
      EXPECT_EQ((step.query<bool, double, Bytes, std::string>("SELECT $1::bool, $2::float8, $3::bytea, $4::text", true,
                                                              0.1, bytes, "'; --")
                     .at(0)),
                std::tuple(true, 0.1, bytes, std::string("'; --")));
      EXPECT_EQ(step.query<int>("SELECT length($1::bytea) -- " + order.order_id(), "\\x41").at(0), std::tuple(4));
      EXPECT_THROW(step.query<int>("SELECT NULL"), Error);
      EXPECT_THROW(step.query<int>("SELECT 5000000000"), Error);
      EXPECT_THROW(step.query<int>("SELECT 1, 2"), Error);
      EXPECT_THROW(step.query("SELECT $1::text", sql_null), Error);
      if (order.order_id() == "broken") step.query("SELECT 1 / 0");
      return {};
    }
  } orders;
  prepare({"orders"});
  Runtime runtime(orders, settings_of("orders"));
  runtime.start();
  runtime.submit("Open", make<credit::OpenOrder>("cents: 7"), "1");
  pqxx::connection connection(system_->service_url("orders"));
  pqxx::work work(connection);
  EXPECT_THROW(
      runtime.submit(in_transaction(work), "Open", make<credit::OpenOrder>("order_id: 'broken' cents: 7"), "2"),
      pqxx::sql_error);
  runtime.submit(in_transaction(work), "Open", make<credit::OpenOrder>("cents: 7"), "3");
  work.commit();
  EXPECT_EQ(events("orders", "Opened"), 2);
}

TEST_F(Interfaces, CallsForOneAggregateNeverOverlap) {
  struct Calling : credit::Customers {
    std::atomic<int> running = 0;
    credit::TakeOutcome take(const credit::Opened& order, Step& step, const credit::Customer& customer) override {
      step.call("check the customer", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      EXPECT_EQ(++running, 1);
      std::this_thread::sleep_for(30ms);
      --running;
      return Customers::take(order, step, customer);
    }
  } customers;
  prepare({"orders", "customers"});
  start({"orders"});
  Runtime runtime(customers, settings_of("customers"));
  runtime.start();
  for (int cents = 1; cents <= 20; ++cents) post("orders", "/Open", {{"customer_id", "c"}, {"cents", cents}});
  EXPECT_TRUE(records("orders", "Refused", 20));
}

TEST_F(Interfaces, AHoldThatOutlivesItsSagaExpiresEarly) {
  struct Forgetful : seats::Hall {
    seats::Sold sell(const seats::Paid&, Step&) override { return {}; }
  } hall;
  prepare({"hall", "checkout"});
  start({"checkout"});
  supply("hall", "('seats', 10)");
  Runtime runtime(hall, settings_of("hall"));
  runtime.start();
  runtime.submit("Hold", make<seats::BookSeats>("id: 'open' count: 1"), "1");
  const auto receipt = runtime.submit("Hold", make<seats::BookSeats>("id: 'sold' count: 2"), "2");
  ASSERT_EQ(pay("sold", "1").status, 200);
  ASSERT_TRUE(runtime.wait(receipt, 2min));
  EXPECT_EQ(sql("hall", "SELECT sum(amount) FROM quadrille.holds WHERE expires_at < now() + interval '2 minutes'"), 2);
}

}  // namespace
}  // namespace patterns
