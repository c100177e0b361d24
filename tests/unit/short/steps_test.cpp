#include "steps.hpp"

#include "errand.steps.hpp"
#include "quadrille/from.hpp"
#include "quadrille/history.hpp"
#include "quadrille/result.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"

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
  EXPECT_EQ((from<errand::OtherLists, "extra">(source, source).SerializeAsString()),
            message<errand::OtherLists>(text).SerializeAsString());
  EXPECT_THAT([] { return from<errand::Wide>(errand::Narrow()); },
              testing::ThrowsMessage<quadrille::Error>(testing::HasSubstr("errand.Narrow.cents to errand.Wide.cents")));
}

TEST(ShortSteps, OnlyCommandsWithoutARouteGetTheDefaultOne) {
  quadrille::Edge edge;
  Order().add_routes(edge);
  errand::steps::Boss().add_routes(edge);
  ASSERT_EQ(edge.commands().size(), 2U);
  EXPECT_EQ(edge.commands()[0].path, "/orders");
  EXPECT_EQ(edge.commands()[1].path, "/start");
}

struct Runner : errand::steps::Runner {
  errand::Fetched fetch(const errand::FetchItem& command, Step&) override {
    return message<errand::Fetched>("receipt: 'one " + command.item() + "'");
  }
  void note(const errand::Completed& completed, Step&) override { receipt = completed.notes().receipt(); }
  std::string receipt;
};

TEST(ShortSteps, OrchestratorNeedsNoCode) {
  auto owned = std::make_unique<Runner>();
  const auto& runner = *owned;
  Choreography system;
  system.add<errand::steps::Boss>().add(std::move(owned));
  system.expect_state(system.when(message<errand::StartErrand>("id: '1' item: 'tea'")), SagaState::completed);
  EXPECT_EQ(runner.receipt, "one tea");
}

}  // namespace
}  // namespace purchase
