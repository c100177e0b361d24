// The base classes in `*.steps.hpp`, and their agreement with the older ones.
#include "deposit.steps.hpp"
#include "intake.quadrille.hpp"
#include "lease.quadrille.hpp"
#include "lease.steps.hpp"
#include "purchase.quadrille.hpp"
#include "quadrille/detail/step_table.hpp"
#include "quadrille/generated.hpp"
#include "quadrille/outside.hpp"
#include "quadrille/step_hooks.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "steps.hpp"

#include <gmock/gmock.h>

#include <fstream>
#include <random>

namespace lease::base_classes {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using quadrille::from;
using quadrille::Step;
using ::testing::HasSubstr;
using ::testing::ThrowsMessage;

TEST(StepsHeader, OfTheExampleHasAtMost150LinesOf120Columns) {
  std::ifstream header(PURCHASE_STEPS_HEADER);
  int lines = 0;
  for (std::string line; std::getline(header, line); ++lines) EXPECT_LE(line.size(), 120U) << line;
  EXPECT_THAT(lines, ::testing::AllOf(::testing::Gt(50), ::testing::Le(150)));
}

struct Debt {
  std::uint32_t cents = 0;
  void apply(const Debited& event) { cents += event.cents(); }
  void apply(const Repaid& event) { cents -= event.cents(); }
  void apply(const Lacking&) {}
};

template <class Base>
struct DeskOn : Base {
  Asked ask(const AskForLease& command, Step&) override { return from<Asked>(command); }
  typename Base::CountResult count(const Lacking& lacking, Step& step) override {
    if (step.round().last) return GaveUp{};
    return from<Again>(lacking);
  }
};
template <class Base>
struct BankOn : Base {
  typename Base::DebitResult debit(const Due& due, Step&, const Debt& debt) override {
    if (debt.cents + from<Debited>(due).cents() <= 100) return from<Debited>(due);
    return from<Lacking>(due);
  }
  Repaid repay(const Debited& debited, Step&) override { return from<Repaid>(debited); }
};
template <class Base>
struct DepotOn : Base {
  typename Base::HandOverResult hand_over(const Debited& debited, Step& step) override {
    if (step.take("bicycle", 1)) return HandedOver{};
    return from<Refused>(debited);
  }
};

/// The states of the sagas and the numbers of events, after random commands, outages and delays.
template <class Desk, class Bank, class Depot>
std::vector<int> random_story(std::uint32_t seed) {
  std::mt19937 random(seed);
  Choreography system(seed);
  system.add<DeskOn<Desk>>().template add<BankOn<Bank>>().template add<DepotOn<Depot>>();
  system.resource("depot", "bicycle", 2);
  std::vector<std::string> sagas;
  for (int id = 0; id < 6; ++id) {
    const char* absent = random() % 2 == 0 ? "bank" : "depot";
    system.away(absent);
    const auto cents = std::to_string(1 + random() % 60);
    sagas.push_back(system.when(message<AskForLease>("account: 'a' id: '" + std::to_string(id) + "' cents: " + cents)));
    system.advance(random() % 3 == 0 ? 11min : 1min).back(absent).advance(1min);
  }
  std::vector<int> result;
  for (const auto& saga : sagas) result.push_back(static_cast<int>(system.state(saga)));
  for (const auto count : {system.count<Debited>(), system.count<Lacking>(), system.count<Repaid>(),
                           system.count<Refused>(), system.count<Leased>(), system.count<Dropped>()})
    result.push_back(static_cast<int>(count));
  return result;
}

TEST(BaseClass, GivesTheSameSagasAsWithRules) {
  std::set<std::vector<int>> different;
  for (std::uint32_t seed = 1; seed <= 8; ++seed) {
    const auto current = random_story<steps::Desk, steps::BankWith<Debt>, steps::Depot>(seed);
    EXPECT_EQ(current,
              (random_story<DeskSteps<>::WithRules, BankSteps<Debt>::WithRules, DepotSteps<>::WithRules>(seed)))
        << "seed " << seed;
    different.insert(current);
  }
  EXPECT_GT(different.size(), 4U);
}

TEST(BaseClass, OnlyAStepThatTakesItsStateCanStartAKeyAgain) {
  struct Again : DeskOn<steps::Desk> {
    using DeskOn::ask;
    Asked ask(const AskForLease& command, Step&, const State&) override { return from<Asked>(command); }
  };
  const auto command = message<AskForLease>("id: '1' account: 'a'");
  Scenario<DeskOn<steps::Desk>>().given(from<Asked>(command)).when(command).then();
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

TEST(OlderBaseClass, LetsAStepCallOneWithoutCode) {
  struct Order : intake::OrderSteps<> {
    intake::Placed import_order(const intake::Import& order, const State& state, Step& step) override {
      return place(from<intake::Buy>(order), state, step);
    }
  };
  const auto order = message<intake::Import>("id: '1' cents: 5");
  Scenario<Order>().when(order).then(from<intake::Placed>(order)).when(order).then();
}

/// A test's own Step, with the functions that the first release required.
struct OwnStep : Step {
  const std::string& saga_id() const override { return id; }
  const std::string& key() const override { return id; }
  std::chrono::system_clock::time_point now() const override { return {}; }
  std::string idempotency_key() const override { return "own key"; }
  quadrille::AlreadyRecorded already_recorded() override { return {}; }
  bool hold(std::string_view, std::int64_t) override { return true; }
  std::int64_t release(std::string_view) override { return 0; }
  std::int64_t settle(std::string_view) override { return 0; }
  bool add(std::string_view, std::int64_t delta) override { return total += delta, true; }
  void deadline(std::string_view, std::chrono::milliseconds) override {}
  std::vector<Row> sql(std::string_view, std::span<const std::string>) override { return {}; }

  std::string id = "saga";
  std::int64_t total = 0;
};

TEST(OwnStep, GetsEveryFormOfCallAndTimerChange) {
  struct WithTimers : OwnStep {
    void require_answers() const override { OwnStep::require_answers(); }
    void change_timer(std::string_view name, std::optional<std::chrono::milliseconds>) override { id = name; }
  } own;
  Step& step = own;
  const auto echo = [](const std::string& key) { return key; };
  EXPECT_EQ(step.call("charge", echo), "own key");
  EXPECT_EQ(step.outside("charge", echo), "own key");
  EXPECT_EQ(step.outside<Leased>([](const auto& key) { return std::vector{key}; },
                                 [](const Leased&) { return std::vector<std::string>(); }),
            std::vector<std::string>{"own key"});
  EXPECT_EQ(step.read("status", [] { return 7; }), 7);
  EXPECT_EQ(step.calls("Charge").at(0).key, "saga:Charge:do");
  EXPECT_EQ(quadrille::key_of_call(step, "Charge"), "saga:Charge:do");
  step.note_exchange({});
  step.cancel_timer("Remind");
  EXPECT_EQ(own.id, "Remind");
  EXPECT_THROW(OwnStep().cancel_timer("Remind"), quadrille::Error);
}

TEST(OwnStep, RunsTheOlderBaseClassesWithoutRules) {
  OwnStep step;
  purchase::OrderSteps<> order;
  EXPECT_EQ(order.place(message<purchase::PlaceOrder>("cents: 5"), {}, step).cents(), 5U);
  DepotOn<DepotSteps<>::WithRules> depot;
  EXPECT_TRUE(static_cast<DepotSteps<>&>(depot).hand_over({}, {}, step).outcome().has_handed_over());
  EXPECT_EQ(step.total, -1);
  BankOn<BankSteps<Debt>::WithRules> bank;
  EXPECT_EQ(static_cast<BankSteps<Debt>&>(bank).repay(message<Refused>("id: '7'"), {}, step).id(), "7");
}

TEST(OwnStep, ForwardsTheHooksOfAnEarlierRelease) {
  struct Decorator : OwnStep {
    explicit Decorator(Step& step) : inner(step) {}
    void prepare_call(quadrille::detail::CallKind kind, const std::string& type) override {
      inner.prepare_call(kind, type);
    }
    std::optional<std::string> call_outside(std::string_view request,
                                            const std::function<std::string(std::string)>& call,
                                            bool can_derive) override {
      return inner.call_outside(request, call, can_derive);
    }
    quadrille::detail::Admission& admission() const override { return inner.admission(); }
    Step& inner;
  };
  struct Payment : purchase::Payment {
    ChargeResult charge(const purchase::OrderPlaced&, Step& step) override {
      Decorator decorated(step);
      const auto echo = [](const std::string& key) { return key; };
      EXPECT_EQ(decorated.call("first", echo).size(), step.call("second", echo).size());
      EXPECT_EQ(Step::older_functions(decorated), Step::older_functions(step));
      return purchase::PaymentDeclined();
    }
  };
  Choreography system;
  system.add<purchase::Order>().add<Payment>().when(
      message<purchase::PlaceOrder>("order_id: '1' account: 'a' item: 'b' cents: 1"));
  EXPECT_EQ(system.count<purchase::PaymentDeclined>(), 1);
}

}  // namespace
}  // namespace lease::base_classes
