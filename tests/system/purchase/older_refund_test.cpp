// An older compensation that runs SQL before it reverses the calls of a step that has not committed.
#include "purchase.quadrille.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/database.hpp"
#include "quadrille/testing/message.hpp"
#include "support/places.hpp"

#include <gtest/gtest.h>

namespace purchase {
namespace {

struct RefundAfterAQuery : PaymentSteps<>::WithRules {
  ChargeResult charge(const OrderPlaced&, Step& step) override {
    step.call("charge", [](const std::string&) {});
    throw quadrille::Error(quadrille::Disposition::park, "broken");
  }
  PaymentRefunded refund(const ShipmentRefused&, Step& step) override {
    step.query(query);
    for (const auto& charge : step.standing_calls("Charge"))
      step.call("refund " + charge.key, [](const std::string&) {});
    return {};
  }
  std::string query;
};

struct NeverShipping : ShippingSteps<>::WithRules {
  ShipResult ship(const PaymentCharged&, Step&) override { return ShipmentRefused{}; }
};

TEST(OlderRefundWithSql, RunsEarlyUnlessItsQueryFindsNothing) {
  using namespace quadrille::testing;
  Database database(quadrille::root() / "services/card/migrations/payment");
  for (const auto& [query, refunds] : std::map<std::string, int>{{"SELECT 'merchant-1'", 1},
                                                                 {"SELECT cents FROM payments", 0},
                                                                 {"SELECT count(*), sum(cents) FROM payments", 0}}) {
    auto payment = std::make_unique<RefundAfterAQuery>();
    payment->query = query;
    Choreography system;
    system.add<OrderSteps<>::WithRules>().add(std::move(payment)).add<NeverShipping>();
    system.tables("payment", database.store()).when(message<PlaceOrder>("order_id: '1'"));
    EXPECT_EQ(system.advance(std::chrono::minutes(30)).count<PaymentRefunded>(), refunds) << query;
  }
}

}  // namespace
}  // namespace purchase
