// The conducted shop over real servers: the conductor is killed during sagas, and two instances of it race.
#include "conducted_fixture.hpp"
#include "orchestrated/checkout.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/error.hpp"
#include "runtime/work/unit_of_work.hpp"
#include "support/temporary_database.hpp"
#include "support/test_seed.hpp"

#include <future>
#include <random>
#include <thread>

namespace orchestrated {
namespace {

/// At any moment, beside the named ones of conducted_kills_test.
TEST_F(ConductedFixture, LosesAndDoublesNothingWhenItsConductorIsKilled) {
  constexpr int sagas = 120;
  std::mt19937_64 random(quadrille::test_seed(20261203));
  std::vector<Order> orders(sagas);
  for (int i = 0; i < sagas; ++i)
    orders[i] = {.id = "order-" + std::to_string(i), .item = i % 2 == 0 ? "clock" : "nothing"};
  system_.start_all();
  system_.await_all_ready();
  auto placed = std::async(std::launch::async, [&] { insist(orders); });
  for (int kill = 0; kill < 3; ++kill) {
    std::this_thread::sleep_for(
        std::chrono::milliseconds(50 + random() % 300));  // the moment of death is the test's input
    system_.process("checkout").kill();
    end_leases("checkout");
    system_.start("checkout");
  }
  placed.get();
  EXPECT_TRUE(quadrille::embedded::await([&] { return events("checkout", ends) == sagas; }, std::chrono::seconds(60)));
  expect_sound(sagas);
}

/// Two instances have loaded the saga before either has committed: the expected version lets one of them through.
TEST(TwoInstances, MakeOneTransitionOfOneReply) {
  using namespace quadrille;
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "twins"});
  checkout::CheckoutService service;
  const runtime::Part part(service);
  const auto now = SystemClock().now();
  checkout::v1::StartCheckout start;
  start.set_order_id("order-1");
  start.set_customer_id("ada");
  std::string saga;
  {
    const auto transaction = store->begin();
    runtime::UnitOfWork unit(part, *transaction, {}, now);
    saga = unit.run(part.step("Start"), start, {"order-1", "", "", 0, ""}).saga_id;
    unit.flush();
    transaction->commit();
  }
  till::v1::AuthorizeOutcome reply;
  reply.mutable_authorized()->set_order_id("order-1");
  const runtime::Cause cause{"order-1", saga, "", 2, ""};
  const auto one = store->begin();
  const auto other = store->begin();
  runtime::UnitOfWork of_one(part, *one, {}, now);
  runtime::UnitOfWork of_other(part, *other, {}, now);
  EXPECT_EQ(of_one.run(part.step("Authorize"), reply, cause).recorded.size(), 2U);
  EXPECT_EQ(of_other.run(part.step("Authorize"), reply, cause).recorded.size(), 2U);
  of_one.flush();
  one->commit();
  EXPECT_THROW(of_other.flush(), VersionConflict);
  const auto again = store->begin();
  runtime::UnitOfWork of_it_again(part, *again, {}, now);
  EXPECT_TRUE(of_it_again.run(part.step("Authorize"), reply, cause).recorded.empty()) << "a second transition";
}

}  // namespace
}  // namespace orchestrated
