#include "postgres/postgres_store.hpp"
#include "runtime/control/acts.hpp"
#include "runtime/exports/exports.hpp"
#include "support/campaign.hpp"
#include "system/patterns/pattern_system.hpp"

#include <thread>

namespace patterns {
namespace {

/// Each design runs many sagas on two instances per participant, and every instance is killed once.
class RealDesigns : public PatternSystem {
 protected:
  const int sagas = quadrille::campaign_size(200, 1000);

  /// `work` gets the saga's number and an instance that stays alive.
  void with_kills(const std::function<void(int, int)>& work, int clients = 8) {
    for (const int victim : {0, 1}) {
      const int end = (victim + 1) * sagas / 2;
      std::atomic<int> next = end - sagas / 2;
      {
        std::vector<std::jthread> threads(clients);
        for (auto& thread : threads)
          thread = std::jthread([&] {
            for (int number = next++; number < end; number = next++) work(number, 1 - victim);
          });
        while (next < end - sagas / 4) std::this_thread::sleep_for(std::chrono::milliseconds(1));
        for (const auto& service : system_->services()) system_->process(service.participant, victim).kill();
      }
      for (const auto& service : system_->services()) system_->start(service.participant, victim);
      for (const auto& service : system_->services()) system_->await_ready(service.participant, victim);
    }
  }

  /// Deleting their rows would not do: a try that has outlasted its request would park its notice again.
  void discard_parked_notices(const std::string& participant) {
    const auto store = quadrille::postgres::connect({.url = system_->service_url(participant)});
    quadrille::runtime::Acts acts(*store, quadrille::system_clock(), {participant, ""}, {"ada", "refunded"});
    const auto queue = quadrille::runtime::notice_queue(participant);
    const auto notices = store->begin()->pending().look(queue, {.stuck = true}, sagas);
    for (const auto& notice : notices) EXPECT_TRUE(acts.discard(notice.message_id));
  }

  void expect_all_ended(const std::string& participant, const std::string& ends) {
    ASSERT_TRUE(records(participant, ends, sagas)) << events(participant, ends);
    EXPECT_EQ(events(participant, ends), sagas);
    EXPECT_EQ(sql(participant, "SELECT count(DISTINCT saga_id) FROM quadrille.events"), sagas);
    for (const auto& service : system_->services())
      for (const std::string rows : {"holds", "arrivals", "waiting WHERE stuck", "quantities WHERE held <> 0"})
        EXPECT_EQ(sql(service.participant, "SELECT count(*) FROM quadrille." + rows), 0) << rows;
  }
};

TEST_F(RealDesigns, CreditPerCustomer) {
  start({"orders", "customers"}, 2);
  for (int customer = 0; customer < 10; ++customer)
    post("customers", "/Enrol", {{"customer_id", "c" + std::to_string(customer)}, {"limit", sagas * 8 / 10 + 5}});
  with_kills([&](int number, int instance) {
    EXPECT_EQ(
        post("orders", "/Open",
             {{"order_id", std::to_string(number)}, {"customer_id", "c" + std::to_string(number % 10)}, {"cents", 10}},
             {}, instance)
            .status,
        201);
  });
  expect_all_ended("orders", "Approved|Refused");
  EXPECT_EQ(events("orders", "Approved"), sagas * 8 / 10);
  EXPECT_EQ(sql("customers",
                "SELECT count(*) FROM (SELECT FROM quadrille.events WHERE type = 'credit.Taken' GROUP BY key HAVING "
                "count(*) = " +
                    std::to_string(sagas * 8 / 100) + ") c"),
            10);
}

TEST_F(RealDesigns, PaymentByWebhook) {
  start({"hall", "checkout"}, 2);
  supply("hall", "('seats', 2000)");
  for (int number = 0; number < sagas; ++number)
    ASSERT_EQ(post("hall", "/Hold", {{"id", std::to_string(number)}, {"count", 2}}).status, 201);
  ASSERT_TRUE(records("checkout", "PageOpened", sagas));
  // One timeout in five races its payment.
  sql("checkout", "UPDATE quadrille.deadlines SET due_at = now() + key::int * interval '3 ms' WHERE key::int % 5 = 0");
  with_kills([&](int number, int instance) {
    if (number % 10 != 0) {
      EXPECT_EQ(pay(std::to_string(number), "e" + std::to_string(number), instance).status, 200);
    }
  });
  ASSERT_TRUE(records("checkout", "Paid|Expired", sagas));
  const auto paid = events("checkout", "Paid");
  EXPECT_EQ(sql("checkout", "SELECT count(*) FROM quadrille.events WHERE type = 'seats.Expired' AND key::int % 5 <> 0"),
            0);
  // A payment that has lost its race is parked, so that an operator refunds it.
  const auto late = sagas - sagas / 10 - paid;
  EXPECT_TRUE(
      eventually([&] { return sql("checkout", "SELECT count(*) FROM quadrille.waiting WHERE stuck") == late; }));
  discard_parked_notices("checkout");
  expect_all_ended("hall", "Sold|Freed");
  EXPECT_EQ(total("hall", "seats"), 2000 - 2 * paid);
  EXPECT_EQ(sql("checkout", "SELECT count(*) FROM quadrille.deadlines"), 0);
}

TEST_F(RealDesigns, MultiItemOrder) {
  start({"baskets", "stock"}, 2);
  supply("stock", "('box', 9000), ('pen', 9000)");
  std::atomic<int> shipped = 0;
  with_kills([&](int number, int instance) {
    std::vector<std::string> skus(number == 101 ? sagas : number % 4, "pen");
    if (number % 10 == 0)
      skus.emplace_back("unknown");
    else
      shipped += static_cast<int>(skus.size());
    EXPECT_EQ(post("baskets", "/Place", {{"id", std::to_string(number)}, {"skus", skus}}, {}, instance).status, 201);
  });
  expect_all_ended("stock", "Shipped|Released");
  EXPECT_EQ(events("stock", "Released"), sagas / 10);
  EXPECT_EQ(total("stock", "pen"), 9000 - shipped);
  EXPECT_EQ(total("stock", "box"), 9000 - shipped);
}

TEST_F(RealDesigns, ExistingJsonService) {
  start({"billing"}, 2);
  store_publishes("basket.bought", 0);
  ASSERT_TRUE(records("billing", "Billed", 1));
  with_kills(
      [&](int number, int) {
        store_publishes("basket.bought", number);
        store_publishes("basket.bought", number / 2);
      },
      1);
  ASSERT_TRUE(records("billing", "Billed", sagas));
  // A copy stays in this table until the stream has it.
  ASSERT_TRUE(eventually([&] { return sql("billing", "SELECT count(*) FROM quadrille.waiting") == 0; }));
  quadrille::jetstream::read_stream(store_login(), "STORE", "store.pack", [&](const quadrille::Delivery& request) {
    store_publishes("parcel.packed", json::parse(request.message.payload).at("cents").get<int>());
  });
  expect_all_ended("billing", "Closed");
  EXPECT_EQ(total("billing", "revenue"), sagas * (sagas - 1) / 2);
}

}  // namespace
}  // namespace patterns
