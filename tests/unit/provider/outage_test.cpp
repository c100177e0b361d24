// A provider that fails every request, on virtual time.
#include "quadrille/testing/provider.hpp"
#include "unit/provider/shop.hpp"

namespace billed {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ProviderOutage : public ::testing::Test {
 protected:
  ProviderOutage() {
    payment.charging = [this](const OrderPlaced& order, Step& step) {
      step.call("bank", "charge " + order.order_id(),
                [&](const std::string&) {
                  sent_at.push_back(shop.world.clock().now());
                  if (is_away || order.order_id().starts_with("bad"))
                    throw quadrille::Error(quadrille::Disposition::retry, "no connection");
                },
                {.keeps_keys = std::chrono::hours(6)});
      return charged_as(order);
    };
  }

  bool is_away = true;
  std::vector<quadrille::TimePoint> sent_at;
  WrittenPayment payment;
  BilledShop shop{payment};
};

TEST_F(ProviderOutage, CostsNoOrderAndFewRequests) {
  constexpr int orders = 12;
  const auto began = shop.world.clock().now();
  for (int i = 0; i < orders; ++i) shop.place(std::to_string(i));
  shop.world.advance(5min);
  const auto before = sent_at.size();
  shop.world.advance(3min);
  EXPECT_LE(sent_at.size() - before, 13U) << "one probe in 15 s";
  EXPECT_THAT(shop.stuck(), IsEmpty());
  const auto away = shop.away().at("bank");
  EXPECT_EQ(away.waiting, orders);
  EXPECT_LE(away.since, began + 1s);

  is_away = false;
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCompleted>(), orders);
  EXPECT_THAT(shop.away(), IsEmpty());
}

TEST_F(ProviderOutage, AWaitingMailIsNotRecordedAsSent) {
  for (int i = 0; i < 3; ++i) shop.place(std::to_string(i));
  shop.world.advance(1min);
  shop.place("takes the probe");
  quadrille::testing::FakeProvider fake;
  fake.sends("/mails");
  const Provider mail{"bank", {.at_most_once = true}};
  payment.charging = [&, charge = payment.charging](const OrderPlaced& order, Step& step) -> ChargeResult {
    if (order.order_id() != "mail") return charge(order, step);
    mail.post(step, "/mails");
    return charged_as(order);
  };
  shop.place("mail");
  EXPECT_THAT(shop.store().begin()->calls().of_saga(shop.world.recorded().back().saga_id, "", ""), IsEmpty());
  is_away = false;
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCompleted>(), 5);
  EXPECT_EQ(fake.ledger().size(), 1U);
}

TEST_F(ProviderOutage, ASingleOrderWaitsToo) {
  shop.place("1");
  shop.world.advance(10min);
  is_away = false;
  shop.world.advance(30s);
  EXPECT_EQ(shop.count<OrderCompleted>(), 1);
}

TEST_F(ProviderOutage, ACallThatFailsBesideHealthyOnesUsesItsAttempts) {
  is_away = false;
  shop.place("bad");
  for (int i = 0; i < 30 && shop.stuck().empty(); ++i) {
    shop.place(std::to_string(i));
    shop.world.advance(25s);
  }
  EXPECT_THAT(shop.stuck(), ElementsAre("no connection"));
}

TEST_F(ProviderOutage, CallsThatAlwaysFailDoNotKeepANewOneWaiting) {
  is_away = false;
  for (const auto* id : {"bad1", "bad2", "bad3", "bad4"}) shop.place(id);
  shop.world.advance(2min);
  shop.place("good");
  EXPECT_EQ(shop.count<OrderCompleted>(), 1);
}

TEST_F(ProviderOutage, CallsThatAlwaysFailStaySuspectsAfterAnAnswer) {
  is_away = false;
  for (int i = 0; i < 10; ++i) shop.place("bad" + std::to_string(i));
  for (int i = 1; i <= 4; ++i) {
    shop.world.advance(20s);
    shop.place(std::to_string(i));
    shop.world.advance(3s);
    EXPECT_EQ(shop.count<OrderCompleted>(), i);
  }
}

TEST_F(ProviderOutage, AReadWithinACallSharesItsProbe) {
  payment.charging = [this](const OrderPlaced& order, Step& step) {
    step.call("bank", "charge",
              [&](const std::string&) {
                step.read("bank", "rate", [&] {
                  if (is_away) throw quadrille::Error(quadrille::Disposition::retry, "no connection");
                });
              },
              {.keeps_keys = std::chrono::hours(6)});
    return charged_as(order);
  };
  for (const auto* id : {"1", "2", "3", "4"}) shop.place(id);
  shop.world.advance(30s);
  is_away = false;
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCompleted>(), 4);
}

/// Each request may have arrived, and the step catches that.
class CaughtOutage : public ::testing::Test {
 protected:
  CaughtOutage() {
    server.answer_with(MockProvider::reply(503));
    mail.connect_to(server.url());
  }
  template <class Caught>
  void send(Step& step, int number = 0) try {
    mail.post(step, "/mails", {{"number", number}});
  } catch (const Caught&) {
    step.log().warn("the mail may be lost");
  }
  /// Ten orders a second.
  void place(int count, const std::string& item = "book") {
    for (int i = 0; i < count; ++i) {
      shop.place(std::to_string(placed++), item);
      shop.world.advance(100ms);
    }
    shop.world.advance(1s);
  }

  MockProvider server;
  Provider mail{"mail", {.keeps_keys = std::chrono::hours(6)}};
  WrittenPayment payment;
  BilledShop shop{payment};
  int placed = 0;
};

TEST_F(CaughtOutage, AStepThatCatchesUnknownGoesOnAndSendsEachRequest) {
  payment.charging = [this](const OrderPlaced& order, Step& step) {
    send<quadrille::Unknown>(step);
    return charged_as(order);
  };
  place(40);
  EXPECT_EQ(shop.count<OrderCompleted>(), 40);
  server.answer_with(MockProvider::reply(200));
  place(20);
  EXPECT_EQ(shop.count<OrderCompleted>(), 60);
  EXPECT_EQ(server.requests().size(), 60U);
  EXPECT_EQ(shop.listed().size(), 40U);
}

TEST_F(CaughtOutage, AStepThatCatchesEachErrorStillFailsFast) {
  payment.charging = [this](const OrderPlaced& order, Step& step) {
    send<quadrille::Error>(step);
    return charged_as(order);
  };
  place(40);
  EXPECT_EQ(shop.count<OrderCompleted>(), 40);
  EXPECT_LT(server.requests().size(), 30U);
  EXPECT_EQ(shop.listed().size(), server.requests().size());
}

TEST_F(CaughtOutage, OneStepGoesOnWhileAnotherWaitsForTheSameProvider) {
  payment.charging = [this](const OrderPlaced& order, Step& step) {
    if (order.item() == "book") mail.post(step, "/invoices");
    return charged_as(order);
  };
  payment.refunding = [this](const PaymentCharged&, Step& step) {
    for (int i = 0; i < 3; ++i) send<quadrille::Unknown>(step, i);
  };
  place(10);
  shop.world.advance(2min);
  place(10, "lamp");
  EXPECT_EQ(shop.count<OrderCancelled>(), 10);
  const auto before = server.requests().size();
  shop.world.advance(1min);
  EXPECT_LE(server.requests().size() - before, 5U) << "only probes";
  EXPECT_EQ(shop.away().at("mail").waiting, 10U);
  server.answer_with(MockProvider::reply(200));
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCompleted>(), 10);
}

TEST_F(CaughtOutage, AnUncaughtCallOfAStepThatCatchesOthersWaitsBehindTheProbes) {
  payment.charging = [this](const OrderPlaced& order, Step& step) {
    if (order.item() == "book")
      send<quadrille::Unknown>(step);
    else
      mail.post(step, "/invoices");
    return charged_as(order);
  };
  place(30);
  place(10, "lamp");
  shop.world.advance(2min);
  const auto before = server.requests().size();
  shop.world.advance(1min);
  EXPECT_LE(server.requests().size() - before, 5U) << "only probes";
  EXPECT_EQ(shop.away().at("mail").waiting, 10U);
  place(5);
  EXPECT_EQ(shop.count<OrderCompleted>(), 35);
  server.answer_with(MockProvider::reply(200));
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCancelled>(), 10);
}

TEST(OutageRamp, DoublesTheCallsEachSecondAfterTheReturn) {
  quadrille::runtime::Outages outages;
  const quadrille::TimePoint start(24h);
  for (int i = 0; i < 3; ++i) static_cast<void>(outages.note_failure("bank", std::to_string(i), start + i * 1s));
  outages.note_answer("bank", "0", start + 1min);
  const auto admitted_after = [&](std::chrono::seconds time) {
    int count = 0;
    for (int i = 0; i < 100; ++i) count += outages.admit("bank", "job", start + 1min + time) ? 0 : 1;
    return count;
  };
  EXPECT_THAT((std::array{admitted_after(0s), admitted_after(1s), admitted_after(2s), admitted_after(20s)}),
              ElementsAre(8, 8, 16, 100));
}

TEST(ProviderClientOutage, ServerErrorsAndARevokedTokenAreWaits) {
  for (const int status : {503, 401}) {
    MockProvider server;
    server.answer_with(MockProvider::reply(status));
    Payment payment;
    payment.bank.connect_to(server.url(), "token");
    BilledShop shop(payment);
    shop.place("1");
    shop.world.advance(8min);
    EXPECT_THAT(shop.stuck(), IsEmpty()) << status;
    EXPECT_EQ(shop.away().at("bank").waiting, 1U);
    server.answer_with(MockProvider::reply(200, R"({"id":"ch_1"})"));
    shop.world.advance(30s);
    EXPECT_EQ(shop.count<OrderCompleted>(), 1);
  }
}

}  // namespace
}  // namespace billed
