#include "checker/check.hpp"
#include "checker/load.hpp"
#include "checker/report.hpp"
#include "core/uuid.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/choreography.hpp"
#include "runtime/common/import_headers.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "support/patterns/basket/steps.hpp"
#include "support/patterns/credit/steps.hpp"
#include "support/patterns/dunning/steps.hpp"
#include "support/patterns/fees/steps.hpp"
#include "support/patterns/loan/steps.hpp"
#include "support/patterns/make.hpp"
#include "support/patterns/retail/steps.hpp"
#include "support/patterns/seats/steps.hpp"
#include "support/patterns/trip/steps.hpp"
#include "support/places.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using quadrille::testing::Choreography;
using quadrille::testing::SagaState;
using quadrille::testing::Scenario;
using ::testing::HasSubstr;

std::string refusal_of(Choreography& system, const google::protobuf::Message& command) {
  try {
    system.when(command);
    return "accepted";
  } catch (const std::runtime_error& error) {
    return error.what();
  }
}

TEST(Patterns, PassTheChecker) {
  const auto folder = root() / "tests/support/patterns";
  for (const auto* design : {"basket", "credit", "dunning", "fees", "loan", "retail", "seats", "trip"})
    for (const auto& finding : checker::check(checker::Contracts({folder / design}, {folder}).reading()))
      EXPECT_TRUE(finding.severity == checker::Severity::note || finding.code == "QDR172")  // for the tests of masking
          << checker::as_text({finding}, false);
}

TEST(OtherAggregate, OrdersShareTheirCustomersCredit) {
  Choreography system;
  system.add<credit::Orders>().add<credit::Customers>().when(
      make<credit::EnrolCustomer>("customer_id: 'c' limit: 100"));
  system.expect_state(system.when(make<credit::OpenOrder>("customer_id: 'c' cents: 60")), SagaState::completed);
  system.expect_state(system.when(make<credit::OpenOrder>("customer_id: 'c' cents: 60")), SagaState::cancelled);
  system.expect_state(system.when(make<credit::OpenOrder>("cents: 60")), SagaState::stuck);
  Scenario<credit::Customers>()
      .given(make<credit::Enrolled>("customer_id: 'c' limit: 5"))
      .when(make<credit::Opened>("order_id: 'o' customer_id: 'c' cents: 5"))
      .then(make<credit::Taken>("order_id: 'o' cents: 5"));
}

class ContinuingCommand : public ::testing::Test {
 protected:
  void SetUp() override { system_.add<seats::Hall>().resource("hall", "seats", 10); }

  Choreography system_;
  const seats::BookSeats book_ = make<seats::BookSeats>("id: '1' count: 2");
  const seats::ConfirmPayment confirm_ = make<seats::ConfirmPayment>("payment_ref: 'ref-1'");
};

TEST_F(ContinuingCommand, IsRefusedEarlyAndRunsOnceInItsSaga) {
  system_.add<seats::Checkout>();
  EXPECT_THAT(refusal_of(system_, confirm_), HasSubstr("No saga waits"));
  const auto saga = system_.when(book_);
  EXPECT_THAT(refusal_of(system_, seats::ConfirmPayment()), HasSubstr("key field is empty"));
  EXPECT_EQ(system_.when(confirm_), saga);
  EXPECT_THAT(refusal_of(system_, confirm_), HasSubstr("409"));
  system_.advance(3h).expect_said(saga, {"hall.Held", "checkout.PageOpened", "checkout.Paid", "hall.Sold"});
  EXPECT_EQ(system_.free("hall", "seats"), 8);
  EXPECT_EQ(system_.held("hall", "seats"), 0);
}

TEST_F(ContinuingCommand, IsRefusedAfterTheTimeout) {
  const auto saga = system_.add<seats::Checkout>().when(book_);
  EXPECT_THAT(refusal_of(system_.advance(31min), confirm_), HasSubstr("ended with Expired"));
  system_.expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system_.free("hall", "seats"), 10);
}

TEST_F(ContinuingCommand, NeedsAUniqueCorrelationValue) {
  struct OneReference : seats::Checkout {
    seats::PageOpened open(const seats::Held&, Step&) override {
      return make<seats::PageOpened>("payment_ref: 'ref-1'");
    }
  };
  const auto first = system_.add<OneReference>().when(book_);
  system_.expect_state(system_.when(make<seats::BookSeats>("id: '2' count: 1")), SagaState::stuck);
  EXPECT_EQ(system_.when(confirm_), first);
}

TEST(CommandInALoop, IsEarlyBetweenRoundsAndLateAfterTheExit) {
  Choreography system;
  const auto saga = system.add<fees::Fees>().delay<fees::Reminded>(10min).when(make<fees::AssessFee>("id: '1'"));
  const auto pay = make<fees::PayFee>("id: '1'");
  EXPECT_THAT(refusal_of(system.advance(61min), pay), HasSubstr("No saga waits"));
  EXPECT_EQ(system.advance(20min).when(pay), saga);
  system.when(make<fees::AssessFee>("id: '1'"));
  EXPECT_THAT(refusal_of(system.advance(5h), pay), HasSubstr("ended with Lapsed"));
  system.delay<fees::Assessed>(10min).when(make<fees::AssessFee>("id: '1'"));
  EXPECT_THAT(refusal_of(system, pay), HasSubstr("No saga waits")) << "the key has a new saga";
}

TEST(CommandInALoop, IsLateIfTheSagaEndedBeforeItsWait) {
  Choreography system;
  system.add<fees::Fees>().when(make<fees::AssessFee>("id: 'exempt'"));
  EXPECT_THAT(refusal_of(system, make<fees::PayFee>("id: 'exempt'")), HasSubstr("ended with Waived"));
}

TEST(FanOut, GathersAnyNumberOfItemsWithAKeyEach) {
  static std::set<std::string> keys;
  struct Calling : basket::Stock {
    basket::ReserveOutcome reserve(const basket::Requested& item, Step& step) override {
      step.call("reserve", [](const std::string& key) { keys.insert(key); }, {.keeps_keys = std::chrono::hours(6)});
      return Stock::reserve(item, step);
    }
  };
  for (const int count : {0, 1, 12}) {
    keys.clear();
    Choreography system;
    system.add<basket::Baskets>()
        .add<Calling>()
        .resource("stock", "box", 20)
        .resource("stock", "pen", 20)
        .duplicate<basket::Reserved>();
    basket::PlaceBasket order;
    for (int i = 0; i < count; ++i) order.add_skus("pen");
    system.expect_state(system.when(order), SagaState::completed);
    EXPECT_EQ(system.free("stock", "pen"), 20 - count);
    EXPECT_EQ(keys.size(), count);
    while (order.skus_size() <= 2000) order.add_skus("pen");
    EXPECT_THAT(refusal_of(system, order), HasSubstr("the limit is 2000"));
  }
}

TEST(FanOut, PartialFailureLeavesNoHolds) {
  Choreography system;
  system.add<basket::Baskets>().add<basket::Stock>().resource("stock", "box", 9).resource("stock", "pen", 2);
  for (const auto* skus : {"skus: 'ink'", "skus: ['pen', 'ink', 'pen']", "skus: ['pen', 'pen', 'pen']"}) {
    system.expect_state(system.when(make<basket::PlaceBasket>(skus)), SagaState::cancelled);
    EXPECT_EQ(system.free("stock", "box"), 9) << skus;
    EXPECT_EQ(system.free("stock", "pen"), 2) << skus;
  }
  system.delay<basket::Rejected>(1min).when(make<basket::PlaceBasket>("skus: ['pen', 'ink']"));
  EXPECT_EQ(system.held("stock", "box"), 1) << "a refusal must keep the hold of the earlier item";
}

TEST(JoinAll, RunsOnceWithAllEventsInAnyOrder) {
  const auto flight = make<trip::FlightFound>("id: '1' cents: 3");
  const auto hotel = make<trip::HotelFound>("id: '1' cents: 4");
  const auto sum = make<trip::Quoted>("cents: 7");
  Scenario<trip::Quotes>().when(flight).then().when(flight).then().when(hotel).then(sum).when(hotel).then();
  Scenario<trip::Quotes>().when(hotel).then().when(flight).then(sum);
  Scenario<trip::Quotes>().when(make<trip::Offers>("flight { id: '1' cents: 7 }")).then(sum);
}

TEST(Loops, EachRoundHasItsOwnIdempotencyKey) {
  std::vector<std::string> keys;
  auto invoices = std::make_unique<dunning::Invoices>();
  invoices->provider = [&](const std::string& key) {
    keys.push_back(key);
    if (keys.size() == 2) throw Error(Disposition::retry, "no answer");
    return false;
  };
  Choreography system;
  const auto saga = system.add(std::move(invoices)).when(make<dunning::IssueInvoice>());
  system.advance(10h).expect_state(saga, SagaState::cancelled);
  ASSERT_EQ(keys.size(), 4);
  EXPECT_EQ(keys[1], keys[2]);
  EXPECT_EQ(std::set(keys.begin(), keys.end()).size(), 3);
  Scenario<dunning::Invoices>().in_round(3).when(make<dunning::Declined>()).then(dunning::Abandoned());
}

TEST(Loops, AStepThatIgnoresItsBoundIsParked) {
  struct Endless : dunning::Invoices {
    dunning::PauseOutcome pause(const dunning::Declined&, Step&) override {
      return make<dunning::PauseOutcome>("paused {}");
    }
  };
  Choreography system;
  const auto saga = system.add<Endless>().when(make<dunning::IssueInvoice>());
  EXPECT_THAT(system.advance(10h).stuck("invoices"), ::testing::ElementsAre(HasSubstr("all 3 rounds")));
  EXPECT_EQ(std::ranges::count(system.said(saga), "invoices.Paused"), 3);
}

TEST(TimerChanges, MoveAndCancelOnlyTheirOwnSagasTimers) {
  Choreography system;
  const auto other = system.add<loan::Loans>().when(make<loan::LendBook>("id: '2'"));
  const auto saga = system.when(make<loan::LendBook>());
  system.advance(30min).when(make<loan::RenewLoan>());
  system.advance(100min).when(make<loan::RenewLoan>());
  system.advance(119min).expect_state(saga, SagaState::running);
  system.advance(2min).expect_said(saga, {"loans.Lent", "loans.Renewed", "loans.Renewed", "loans.Lost"});
  system.expect_said(other, {"loans.Lent", "loans.Reminded", "loans.Lost"});
}

TEST(TimerChanges, TheEndCancelsATimeoutButNotAnObserver) {
  Choreography system;
  const auto saga = system.add<loan::Loans>().when(make<loan::LendBook>());
  system.advance(1min).when(make<loan::ReturnBook>());
  system.advance(5h).expect_said(saga, {"loans.Lent", "loans.Returned", "loans.Reminded"});
}

TEST(TimerChanges, ASagaIsNoLongerStuckWhenItsFailingTimerIsCancelled) {
  struct Failing : loan::Loans {
    loan::Lost write_off(const v1::Timer&, Step&) override { throw Error(Disposition::retry, "the ledger is down"); }
  };
  Choreography system;
  const auto saga = system.add<Failing>().when(make<loan::LendBook>());
  system.advance(3h).expect_state(saga, SagaState::stuck);
  system.when(make<loan::ReturnBook>());
  system.advance(1min).expect_state(saga, SagaState::completed);
}

TEST(ExternalService, WhatAnOlderVersionHasKeptIsImportedBeforeNewMessages) {
  using quadrille::testing::World;
  retail::Billing billing;
  quadrille::testing::Role role(billing);
  World world;
  world.add(role);
  const auto bought = [](const std::string& order) {
    return Message{"store.events",
                   {{"Nats-Msg-Id", order}},
                   R"({"type": "basket.bought", "id": )" + order + R"(, "data": {"orderId": )" + order + "}}"};
  };
  const auto abilities = runtime::abilities_of(role.part);
  const auto imports = *std::ranges::find_if(abilities, [](const auto& one) { return one.ends_with("basket.bought"); });
  auto& instance = *world.instances().front();
  world.settle();
  world.stop(instance, true);
  auto& store = world.actor("billing").store;
  if (const auto transaction = store.begin()) {
    WaitingMessage kept{.message_id = new_uuid(), .message = bought("1"), .kind = PendingKind::import};
    kept.message.headers[runtime::import_header] = kept.message_id;
    transaction->pending().put_waiting("billing",
                                       std::vector{runtime::left_to_newer(kept, imports, world.clock().now())});
    transaction->commit();
  }
  ASSERT_EQ(world.broker().publish(std::vector{bought("2")}).front(), Published::stored);
  world.start(instance);
  world.settle();
  std::vector<std::string> orders;
  for (const auto& [position, event] : store.begin()->events().read_all({}, 100))
    if (event.type == "retail.Bought") orders.push_back(event.stream.key);
  EXPECT_THAT(orders, ::testing::ElementsAre("1", "2"));
}

TEST(ExternalService, StartsAndContinuesASagaOnce) {
  Choreography system;
  const std::string bought = R"({"id": 7, "type": "basket.bought", "data": {"orderId": 12, "cents": 500, "new": []}})";
  const auto saga = system.add<retail::Billing>().when_published("store.events", bought);
  system.advance(72h).when_published("store.events", bought);
  system.when_published("store.events", R"({"id": 8, "type": "basket.viewed"})");
  EXPECT_THAT(system.published("store.pack"), ::testing::ElementsAre(R"({"cents":500,"order_id":"12"})"));
  EXPECT_EQ(system.when_published("store.events", R"({"id": 9, "type": "parcel.packed", "data": {"order_id": "12"}})"),
            saga);
  system.expect_state(saga, SagaState::completed);
  EXPECT_EQ(system.free("billing", "revenue"), 500);
  EXPECT_TRUE(system.stuck("billing").empty());
}

TEST(ExternalService, AnEarlyReplyWaitsAndBadMessagesAreParked) {
  Choreography system;
  system.add<retail::Billing>();
  for (const auto* body :
       {R"({"id": 1, "type": "parcel.packed", "data": {"order_id": "a"}})", "{",
        R"({"type": "basket.bought", "data": {}})", R"({"id": 2, "type": "basket.bought", "data": {}})"})
    system.when_published("store.events", body);
  const auto saga =
      system.when_published("store.events", R"({"id": 3, "type": "basket.bought", "data": {"order_id": "a"}})");
  system.advance(1min).retry("billing").expect_state(saga, SagaState::completed);
  EXPECT_THAT(system.stuck("billing"), ::testing::UnorderedElementsAre(HasSubstr("JSON"), HasSubstr("'id' is missing"),
                                                                       HasSubstr("no usable key")));
}

}  // namespace
}  // namespace patterns
