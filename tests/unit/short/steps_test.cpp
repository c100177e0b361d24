#include "steps.hpp"

#include "errand.quadrille.hpp"
#include "older_card.hpp"
#include "quadrille/from.hpp"
#include "quadrille/history.hpp"
#include "quadrille/result.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "quadrille/testing/provider.hpp"

#include <gmock/gmock.h>

namespace purchase {
namespace {

using quadrille::from;
using quadrille::testing::Choreography;
using quadrille::testing::message;
using quadrille::testing::SagaState;
using quadrille::testing::Scenario;

TEST(ShortSteps, StepsWithoutCodeCopyFieldsAndStartAndEndOnce) {
  const auto command = message<PlaceOrder>("order_id: '1' item: 'book'");
  Scenario<Order> scenario;
  scenario.when(command).then(message<OrderPlaced>("item: 'book'")).when(command).then();
  scenario.when(message<PaymentRefunded>("order_id: '1' reason: 'late'"))
      .then(message<OrderCancelled>("reason: 'late'"));
  scenario.when(message<PaymentDeclined>("order_id: '1'")).then();
  scenario.when(message<ParcelShipped>("order_id: '1'")).then();
}

TEST(ShortSteps, FromCopiesByNameAndRefusesAnotherType) {
  const std::string text = "names: ['a', 'b'] counts { key: 'c' value: 4 } notes { item: 'd' }";
  const auto source = message<errand::Lists>(text);
  EXPECT_EQ(from<errand::OtherLists>(source, source).SerializeAsString(),
            message<errand::OtherLists>(text).SerializeAsString());
  EXPECT_THAT([] { return from<errand::Wide>(errand::Narrow()); },
              testing::ThrowsMessage<quadrille::Error>(testing::HasSubstr("errand.Narrow.cents to errand.Wide.cents")));
}

TEST(ShortSteps, OnlyCommandsWithoutARouteGetTheDefaultOne) {
  quadrille::Edge edge;
  Order().add_routes(edge);
  errand::BossSteps().add_routes(edge);
  ASSERT_EQ(edge.commands().size(), 2U);
  EXPECT_EQ(edge.commands()[0].path, "/orders");
  EXPECT_EQ(edge.commands()[1].path, "/start");
}

TEST(ShortSteps, OlderCardIsChargedOnceAndRefundedUnderEveryFault) {
  using quadrille::testing::FakeProvider;
  const auto story = [](Choreography& system, FakeProvider& fake) {
    fake.limit(FakeProvider::strict());
    auto payment = std::make_unique<CardPayment>();
    payment->provider.charge = std::bind_front(&FakeProvider::create_charge, &fake);
    payment->provider.refund = std::bind_front(&FakeProvider::refund, &fake);
    system.add<Order>().add(std::move(payment)).add<Shipping>();
    system.when(message<PlaceOrder>("order_id: '1' item: 'lamp' cents: 300"));
  };
  const auto found = quadrille::testing::explore_calls(story, 2);
  EXPECT_GT(found.runs, 5U);
  EXPECT_THAT(found.violations, ::testing::IsEmpty());
}

struct Runner : errand::RunnerSteps<> {
  errand::Fetched fetch(const errand::FetchItem& command, const State&, Step&) override {
    return message<errand::Fetched>("receipt: 'one " + command.item() + "'");
  }
  NoteResult note(const errand::Completed& completed, const State&, Step&) override {
    receipt = completed.notes().receipt();
    return {};
  }
  std::string receipt;
};

TEST(ShortSteps, OrchestratorNeedsNoCode) {
  auto owned = std::make_unique<Runner>();
  const auto& runner = *owned;
  Choreography system;
  system.add<errand::BossSteps>().add(std::move(owned));
  system.expect_state(system.when(message<errand::StartErrand>("id: '1' item: 'tea'")), SagaState::completed);
  EXPECT_EQ(runner.receipt, "one tea");
}

}  // namespace
}  // namespace purchase
