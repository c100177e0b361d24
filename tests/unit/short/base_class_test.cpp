// The base classes in `*.steps.hpp`.
#include "deposit.steps.hpp"
#include "lease.steps.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/message.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace lease::base_classes {
namespace {

using namespace quadrille::testing;
using quadrille::from;
using ::testing::HasSubstr;
using ::testing::ThrowsMessage;

TEST(StepsHeader, OfTheExampleHasAtMost150LinesOf120Columns) {
  std::ifstream header(PURCHASE_STEPS_HEADER);
  int lines = 0;
  // What follows the classes is only for the compiler.
  for (std::string line; std::getline(header, line) && line != "namespace quadrille::detail {"; ++lines)
    EXPECT_LE(line.size(), 120U) << line;
  EXPECT_THAT(lines, ::testing::AllOf(::testing::Gt(50), ::testing::Le(150)));
}

struct Desk : steps::Desk {
  Asked ask(const AskForLease& command, Step&) override { return from<Asked>(command); }
  CountResult count(const Lacking& lacking, Step&) override { return from<Again>(lacking); }
};

TEST(BaseClass, OnlyAStepThatTakesItsStateCanStartAKeyAgain) {
  struct Again : Desk {
    using Desk::ask;
    Asked ask(const AskForLease& command, Step&, const State&) override { return from<Asked>(command); }
  };
  const auto command = message<AskForLease>("id: '1' account: 'a'");
  Scenario<Desk>().given(from<Asked>(command)).when(command).then();
  Scenario<Again>().given(from<Asked>(command)).when(command).then(from<Asked>(command));
}

TEST(BaseClass, ACompensationWithOnlyItsTriggerIsParkedIfOnlyOneOfItsStepsRan) {
  struct Payment : deposit::steps::Payment {
    deposit::Deposited deposit(const deposit::Placed&, Step&) override { return {}; }
    deposit::Charged charge(const deposit::Checked&, Step&) override { return {}; }
    deposit::Refunded refund(const deposit::Refused&, Step&) override { return {}; }
  };
  Scenario<Payment> scenario;
  scenario.given(message<deposit::Deposited>("id: '1'"));
  EXPECT_THAT([&] { scenario.when(message<deposit::Refused>("id: '1'")); },
              ThrowsMessage<std::runtime_error>(HasSubstr("takes only its trigger")));
}

TEST(BaseClass, AMissingStepThatNoCheckHasSeenIsAnError) {
  struct Incomplete : steps::Depot {};
  Incomplete service;
  ScenarioBase scenario(service);
  EXPECT_THAT([&] { scenario.trigger(message<Debited>("id: '1' account: 'a'")); },
              ThrowsMessage<std::runtime_error>(HasSubstr("step HandOver has no code")));
}

}  // namespace
}  // namespace lease::base_classes
