#include "jetstream/server_api.hpp"
#include "system/engine/ticket_system.hpp"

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

}  // namespace
}  // namespace quadrille
