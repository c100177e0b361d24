// What a client, a variation and conform are told about sagas with unusual starts and ends.
#include "checker/check.hpp"
#include "checker/load.hpp"
#include "core/uuid.hpp"
#include "hire/hire.steps.hpp"
#include "market/packer.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/conform/conformance.hpp"
#include "replay/rerun/rerun.hpp"
#include "runtime/commands/saga_result.hpp"
#include "seats/checkout.steps.hpp"
#include "support/patterns/make.hpp"
#include "support/places.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

namespace patterns::verdicts {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

contract::Model load_design(const std::string& name) {
  const auto folder = root() / "tests/support/patterns";
  return checker::Contracts({folder / name}, {folder}).reading().model;
}

/// The events of one saga, each caused by the one before.
struct Chain {
  std::vector<Event> events;

  Chain& then(const std::string& source, const std::string& type, const std::string& payload = "") {
    const auto version = std::ranges::count(events, source, &Event::source) + 1;
    events.push_back({.id = new_uuid(),
                      .type = type,
                      .source = source,
                      .subject = "evt.0." + source + "." + source + type.substr(type.find('.')),
                      .stream = {source, "k"},
                      .version = static_cast<std::uint64_t>(version),
                      .saga_id = "s",
                      .causation_id = events.empty() ? "" : events.back().id,
                      .recorded_at = TimePoint(std::chrono::seconds(1'800'000'000 + events.size())),
                      .payload = payload});
    return *this;
  }
  [[nodiscard]] std::vector<std::string> findings(const contract::Model& model) const {
    const checker::Graph graph(model);
    const auto views = checker::sagas(graph);
    conform::Conformance conformance(graph, views, {});
    for (const auto& event : events) conformance.take(event);
    std::vector<std::string> found;
    for (const auto& finding : conformance.finish(events.back().recorded_at).findings)
      if (finding.code != "QDR203") found.push_back(finding.code + " " + finding.message);
    return found;
  }
  [[nodiscard]] history::State state(const contract::Model& model) const {
    const history::Declared declared(model);
    return history::standings(&declared, events, {}).front().state;
  }
};

struct Desk : hire::steps::Desk {
  hire::Booked book(const hire::BookCar&, Step&) override { return {}; }
  hire::Rejected reject(const hire::Declined&, Step&) override { return {}; }
  UnbookResult unbook(const hire::Declined&, Step&) override { return v1::Nothing{}; }
};

struct Bank : hire::steps::Bank {
  PayResult pay(const hire::Booked&, Step&) override { return hire::Declined{}; }
};

TEST(WaitForTheResult, EndsWithTheEndEventAlthoughACompensationIsOwed) {
  Desk desk;
  Bank bank;
  quadrille::testing::Role hiring(desk);
  quadrille::testing::Role paying(bank);
  quadrille::testing::World world;
  world.add(hiring);
  world.add(paying);
  const auto saga = world.command(make<hire::BookCar>("id: 'k'"));
  world.settle();
  bool has_waited = false;
  const auto result =
      runtime::await_result(hiring.part, world.actor("desk").store, "k", saga, 1h, [&] { return has_waited = true; });
  EXPECT_FALSE(has_waited);
  EXPECT_EQ(world.state(saga), history::State::compensating);
  EXPECT_EQ(result.verdict, "COMPENSATING");
  EXPECT_EQ(result.state, "CANCELLED");

  Chain unended;
  unended.then("desk", "hire.Booked").then("desk", "hire.Unbooked").events.back().causation_id = "of the bank";
  const auto undone = runtime::result_of(hiring.part, unended.events);
  EXPECT_EQ(undone.verdict, "COMPENSATING");
  EXPECT_EQ(undone.state, "RUNNING") << "a client polls for as long as it reads RUNNING";
}

TEST(EffectBesideTheEnd, IsAWarning) {
  const auto findings = checker::check({load_design("hire"), {}});
  EXPECT_EQ(std::ranges::count(findings, checker::Severity::error, &checker::Finding::severity), 0);
  EXPECT_EQ(std::ranges::count(findings, "QDR112", &checker::Finding::code), 1);
}

TEST(EffectBesideTheEnd, IsTheOnlyActivityAfterItThatConformReports) {
  auto model = load_design("hire");
  Chain saga;
  saga.then("desk", "hire.Booked").then("bank", "hire.Declined").then("desk", "hire.Rejected");
  saga.then("desk", "hire.Unbooked").events.back().causation_id = saga.events.at(1).id;
  EXPECT_THAT(saga.findings(model), Contains(HasSubstr("after the saga had ended")));
  model.participants.at(1).steps.at(2).kind = v1::QUERY;
  EXPECT_THAT(saga.findings(model), IsEmpty());
}

TEST(StuckEnd, CountsOnlyUntilTheSagaHasARealEnd) {
  auto model = load_design("plan");
  model.events.at("plan.PeriodPaid").roles = {make<v1::SagaRole>("saga: 'plan' role: END_STUCK")};
  model.events.at("plan.Mailed").roles = model.events.at("plan.PeriodPaid").roles;
  Chain saga;
  saga.then("plans", "plan.TrialBegun");
  for (int period = 0; period < 2; ++period)
    saga.then("plans", "plan.PeriodBegun").then("cards", "plan.Charged").then("plans", "plan.PeriodPaid");
  const auto no_second_end = ::testing::Not(Contains(HasSubstr("QDR205")));
  EXPECT_EQ(saga.state(model), history::State::stuck);
  EXPECT_THAT(saga.findings(model), no_second_end);
  saga.then("plans", "plan.RanOut").then("mails", "plan.Mailed");
  EXPECT_EQ(saga.state(model), history::State::completed);
  EXPECT_THAT(saga.findings(model), no_second_end);
}

TEST(InnerLoop, IsCountedAnewAfterEachReset) {
  auto model = load_design("plan");
  Chain saga;
  saga.then("plans", "plan.TrialBegun");
  for (int period = 0; period < 6; ++period)
    saga.then("plans", "plan.PeriodBegun").then("cards", "plan.Charged").then("plans", "plan.PeriodPaid");
  const auto too_often = Contains(HasSubstr("more often than its bound"));
  EXPECT_THAT(saga.findings(model), too_often);
  model.participants.at(0).steps.at(0).bound = contract::Bound{.resets = {"periods"}};
  EXPECT_THAT(saga.findings(model), ::testing::Not(too_often));
}

struct Packer : market::steps::Packer {
  market::Packed pack(const market::Ready&, Step&) override { return {}; }
};

TEST(TwoExternalStarts, AreOneSagaInEitherOrder) {
  using quadrille::testing::SagaState;
  quadrille::testing::Choreography system;
  system.add<Packer>();
  const auto publish = [&](const std::string& type, const std::string& order) {
    return system.when_published("market.events", R"({"id": ")" + type + order + R"(", "type": ")" + type +
                                                      R"(", "data": {"order_id": ")" + order + R"("}})");
  };
  const auto first = publish("ordered", "1");
  const auto second = publish("settled", "2");
  system.expect_state(first, SagaState::running);
  EXPECT_EQ(publish("settled", "1"), first);
  system.expect_state(first, SagaState::completed);
  system.expect_state(second, SagaState::running);
  EXPECT_EQ(publish("ordered", "2"), second);
  system.expect_state(second, SagaState::completed);
}

/// Its correlation value differs from run to run.
struct PaymentPage : seats::steps::Checkout {
  seats::PageOpened open(const seats::Held&, Step&) override {
    return make<seats::PageOpened>("payment_ref: '" + new_uuid() + "'");
  }
  seats::Paid confirm(const seats::ConfirmPayment&, Step&) override { return {}; }
  seats::Expired expire(const v1::Timer&, Step&) override { return {}; }
};

TEST(CommandInAVariation, IsAdmittedAsTheRuntimeAdmitsIt) {
  Chain saga;
  saga.then("hall", "seats.Held", make<seats::Held>("id: 'k'").SerializeAsString())
      .then("checkout", "seats.PageOpened", make<seats::PageOpened>("id: 'k' payment_ref: 'r'").SerializeAsString())
      .then("checkout", "seats.Paid", make<seats::Paid>("id: 'k'").SerializeAsString());
  casefile::v1::Case one;
  one.mutable_header()->set_saga_id("s");
  for (const auto& event : saga.events) *one.add_event() = casefile::to_recorded(event);
  auto& variation = *one.mutable_header()->mutable_variation();
  variation.set_through_gate(true);
  PaymentPage page;
  rerun::Rerunner rerunner(page);
  const auto unopened = rerunner.run(one);
  ASSERT_EQ(unopened.run_size(), 1) << unopened.DebugString();
  EXPECT_EQ(unopened.run(0).error(), "no saga waits for this command");

  variation.add_hears()->set_event_id(saga.events.front().id);
  const auto opened = rerunner.run(one);
  ASSERT_EQ(opened.run_size(), 2) << opened.DebugString();
  ASSERT_EQ(opened.run(1).event_size(), 1) << opened.DebugString();
  EXPECT_EQ(opened.run(1).event(0).saga_id(), "s");
  EXPECT_EQ(opened.run(1).event(0).causation_id(), opened.run(0).event(0).id());
}

}  // namespace
}  // namespace patterns::verdicts
