#include "checker/check.hpp"
#include "checker/evolution/evolution.hpp"
#include "checker/load.hpp"
#include "checker/report.hpp"
#include "contract/identity.hpp"
#include "contract/timers.hpp"
#include "history/instances.hpp"
#include "replay/conform/conformance.hpp"
#include "support/patterns/make.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>

namespace patterns {
namespace {

using namespace quadrille;

contract::Model model_of(const std::string& design) {
  const auto folder = root() / "tests/support/patterns";
  return checker::Contracts({folder / design}, {folder}).reading().model;
}

TEST(Inference, FindsTheWaitOfACommandAndTheKeyOfANewInstance) {
  contract::Reading seats{model_of("seats"), {}};
  auto& confirm = seats.model.participants.at(0).steps.at(1);
  confirm.continues.clear();
  contract::resolve_identities(seats.model.participants.at(0), seats);
  EXPECT_THAT(confirm.continues, ::testing::ElementsAre("seats.PageOpened"));

  contract::Reading credit{model_of("credit"), {}};
  auto& customers = credit.model.participants.at(0);
  customers.steps.at(1).key.clear();
  customers.steps.at(1).new_instance = true;
  customers.steps.at(0).continues = {"Taken"};
  contract::resolve_identities(customers, credit);
  EXPECT_EQ(customers.steps.at(1).key, "customer_id");
  ASSERT_EQ(credit.faults.size(), 1);
  EXPECT_THAT(credit.faults[0].what, ::testing::HasSubstr("shared aggregate"));
}

TEST(Inference, AnEndCancelsOnlyTheTimeoutsOfItsOwnSaga) {
  auto model = model_of("loan");
  auto& take_back = model.participants.at(0).steps.at(2);
  auto& write_off = model.participants.at(0).steps.at(4);
  take_back.settles.clear();
  EXPECT_TRUE(contract::ends_wait(model, write_off, take_back, model.events.at("loan.Returned")));
  write_off.sagas = {"another"};
  EXPECT_FALSE(contract::ends_wait(model, write_off, take_back, model.events.at("loan.Returned")));
}

TEST(Hints, NameTheMissingOptionOfAContinuingCommand) {
  const auto report = [](const auto& change) {
    contract::Reading seats{model_of("seats"), {}};
    change(seats.model.participants.at(0).steps.at(1));
    return checker::as_text(checker::check(seats), false);
  };
  using ::testing::HasSubstr;
  EXPECT_THAT(report([](auto& step) { step.settles.clear(); }), HasSubstr("add settles: \"Expire\" to Confirm"));
  EXPECT_THAT(report([](auto& step) { step.wait_is_inferred = true; }), HasSubstr("add continues: \"PageOpened\""));
  EXPECT_THAT(report([](auto& step) { step.input_key = "reference"; }), HasSubstr("only if reference holds the id"));
}

TEST(CommandOutsideAllSagas, IsNotRunningForConform) {
  const auto model = model_of("kiosk");
  const checker::Graph graph(model);
  const auto views = checker::sagas(graph);
  conform::Conformance conformance(graph, views, {});
  conformance.take({.id = "1", .type = "kiosk.Returned", .source = "kiosk", .saga_id = "outside"});
  conformance.take({.id = "2", .type = "kiosk.Opened", .source = "kiosk", .saga_id = "sale"});
  EXPECT_EQ(conformance.finish({}).running, 1U);
}

TEST(FanOut, ConformCountsTheCompensationsOfItems) {
  auto model = model_of("basket");
  model.participants.at(1).steps.at(3).triggers = {"basket.Reserved"};
  const checker::Graph graph(model);
  const auto views = checker::sagas(graph);
  for (const int released : {1, 2}) {
    conform::Conformance conformance(graph, views, {});
    int count = 0;
    const auto emit = [&](const std::string& source, const std::string& type, const std::string& cause) {
      auto id = std::to_string(++count);
      conformance.take({.id = id, .type = "basket." + type, .source = source, .saga_id = "s", .causation_id = cause});
      return id;
    };
    emit("baskets", "Placed", "");
    emit("stock", "Missed", emit("baskets", "Requested", ""));
    for (int item = 0; item < 2; ++item)
      if (const auto id = emit("stock", "Reserved", emit("baskets", "Requested", "")); item < released)
        emit("stock", "Released", id);
    EXPECT_EQ(std::ranges::count(conformance.finish({}).findings, "QDR207", &checker::Finding::code), 2 - released);
  }
}

TEST(Diff, ReportsChangesThatStrandRunningSagas) {
  const auto expect = [](const std::string& design, const std::string& name, const auto& change, const char* text) {
    const auto before = model_of(design);
    EXPECT_TRUE(evolution::flow_changes(before, before).empty());
    auto after = before;
    for (auto& participant : after.participants)
      for (auto& step : participant.steps)
        if (step.name == name) change(step);
    EXPECT_THAT(evolution::flow_changes(before, after),
                ::testing::Contains(::testing::Field(&checker::Finding::message, ::testing::HasSubstr(text))));
  };
  expect("credit", "Take", [](auto& step) { step.key.clear(); }, "another aggregate key");
  expect("trip", "Quote", [](auto& step) { step.triggers.pop_back(); }, "joins other events");
  expect("seats", "Confirm", [](auto& step) { step.continues = {"seats.Expired"}; }, "no longer finds the sagas");
}

TEST(SharedEvent, StartsTwoSagasThatEndSeparately) {
  auto model = model_of("trip");
  model.events.at("trip.Asked").roles = {make<v1::SagaRole>("saga: 'flight' role: START"),
                                         make<v1::SagaRole>("saga: 'hotel' role: START")};
  model.events.at("trip.FlightFound").roles = {make<v1::SagaRole>("saga: 'flight' role: END_DONE")};
  model.events.at("trip.HotelFound").roles = {make<v1::SagaRole>("saga: 'hotel' role: END_DONE")};
  const checker::Graph graph(model);
  const history::Declared declared(graph.model());
  history::Instances instances(declared);
  instances.take({.id = "1", .type = "trip.Asked", .source = "quotes", .saga_id = "s"});
  instances.take({.id = "2", .type = "trip.HotelFound", .source = "quotes", .saga_id = "s", .causation_id = "1"});
  ASSERT_EQ(instances.all().size(), 2);
  EXPECT_TRUE(instances.all()[1].has_ended());
  const auto waits = instances.waits_for(instances.all()[0]);
  ASSERT_EQ(waits.size(), 1);
  EXPECT_EQ(graph.label(waits[0].step), "quotes.FindFlight");
}

}  // namespace
}  // namespace patterns
