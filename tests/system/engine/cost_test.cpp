#include "jetstream/server_api.hpp"
#include "system/engine/ticket_system.hpp"

#include <nlohmann/json.hpp>

namespace quadrille {
namespace {

using Cost = TicketSystem;

TEST_F(Cost, IdleInstanceNoticesEveryKindOfWork) {
  start();
  send("Open", "timer");
  order(1, "Charge:park");
  ASSERT_TRUE(eventually([&] { return count("waiting WHERE state = 4") == 1; }));
  std::this_thread::sleep_for(std::chrono::seconds(25));  // it counts as idle after 20
  const jetstream::ServerApi api({.url = system_->nats_url(""), .client_name = "tester"});
  const auto threads = "/proc/" + std::to_string(system_->process("till").pid()) + "/task";
  EXPECT_TRUE(eventually([&] { return std::ranges::distance(std::filesystem::directory_iterator(threads)) <= 24; }));
  ASSERT_NE(api.answer({"$JS.API.CONSUMER.DELETE.EVT.till-desk-0", {}, ""}).find("success"), std::string::npos);
  release();
  sql("UPDATE quadrille.waiting SET state = 1, attempts = 0, due_at = now()");
  EXPECT_TRUE(charged(1));
  sql("UPDATE quadrille.deadlines SET due_at = now() - interval '1 day'");
  EXPECT_TRUE(eventually([&] { return history("timer") == "Opened Expired"; }));
  order(1);
  EXPECT_TRUE(charged(2));
}

TEST_F(Cost, AggregateOfSeveralPagesIsFoldedCompletely) {
  start();
  send("Order", "long");
  ASSERT_TRUE(charged(1));
  sql("INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
      "contract, traceparent, payload) "
      "SELECT gen_random_uuid(), type, source, subject, category, key, n, n, causation_id, hops, contract, "
      "traceparent, payload FROM quadrille.events, generate_series(2, 1200) AS n");
  send("Order", "long");
  EXPECT_TRUE(charged(1201));
}

TEST_F(Cost, ProcessThatCannotStartAThreadWaits) {
  start();
  order(1, "Charge:call Charge:starve Charge:note Charge:wait");
  ASSERT_TRUE(called(2));
  order(40, "Charge:call Charge:wait");
  std::this_thread::sleep_for(std::chrono::seconds(2));
  ASSERT_TRUE(system_->process("till").running());
  EXPECT_LT(calls().size(), 42U);
  release();
  EXPECT_TRUE(charged(41));
  EXPECT_EQ(distinct_calls(), 42U);
}

TEST_F(Cost, RelayReachesPastSeveralPagesOfRejectedEvents) {
  start();
  warm_up();
  const jetstream::ServerApi api({.url = system_->nats_url(""), .client_name = "tester"});
  const auto limit_to = [&](int bytes) {
    auto config = nlohmann::json::parse(api.answer({"$JS.API.STREAM.INFO.EVT", {}, ""})).at("config");
    config["max_msg_size"] = bytes;
    EXPECT_EQ(api.answer({"$JS.API.STREAM.UPDATE.EVT", {}, config.dump()}).find("error"), std::string::npos);
  };
  limit_to(4000);
  sql("WITH added AS (INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, "
      "causation_id, hops, contract, traceparent, payload) SELECT gen_random_uuid(), type, source, "
      "'evt.0.unread.a.Large', "
      "category, 'large' || n, 1, n, '', hops, contract, traceparent, repeat('x', CASE n WHEN 131 THEN 1 ELSE 200000 "
      "END)::bytea FROM (SELECT * FROM "
      "quadrille.events LIMIT 1) AS e, generate_series(1, 131) AS n RETURNING position) "
      "INSERT INTO quadrille.outbox SELECT position FROM added",
      "desk");
  EXPECT_TRUE(eventually([&] { return count("outbox", "desk") == 130; })) << "the last one is small";
  limit_to(-1);
  EXPECT_TRUE(eventually([&] { return count("outbox", "desk") == 0; }));
}

}  // namespace
}  // namespace quadrille
