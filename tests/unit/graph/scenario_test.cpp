#include "graph/scenario.hpp"

#include "checker/load.hpp"
#include "unit/checker/golden.hpp"
#include "unit/checker/model_builder.hpp"

namespace quadrille::graph {
namespace {

/// A line for each scenario. An event has the steps that it starts behind it, and its alternatives after slashes.
std::string told_scenarios(const contract::Model& model) {
  const checker::Graph graph(model);
  const auto name = [&](checker::Graph::Node node) {
    return graph.is_step(node) ? graph.step(node).name : graph.event(node).short_name;
  };
  std::string text;
  for (const auto& scenario : scenarios(graph, checker::sagas(graph).at(0))) {
    text += scenario.name + ":";
    for (const auto& beat : scenario.beats) {
      text += " " + (beat.kind == Beat::Kind::message ? name(beat.event)
                     : beat.kind == Beat::Kind::end   ? "end"
                     : beat.kind == Beat::Kind::timer ? "timer"
                                                      : "command");
      for (const auto other : beat.otherwise) text += "/" + name(other);
      for (const auto step : beat.to) text += ">" + name(step);
    }
    text += "\n";
  }
  return text;
}

TEST(ToldScenarios, AreTheHappyPathEachFailureAndEachTimeout) {
  expect_golden("shop-scenarios.txt",
                told_scenarios(checker::Contracts({root() / "tests/contracts/shop"}, {}).reading().model));
}

TEST(ToldScenarios, WaitForAJoinAndPassADelay) {
  checker::ModelBuilder builder("p");
  builder.step("Begin", {}, {"Begun"}).step("Left", {"Begun"}, {"Broke", "L"}).step("Right", {"Begun"}, {"R"});
  builder.step("Join", {"L", "R"}, {"Joined"})
      .step("Pause", {}, {"Lost", "Done"})
      .step("Undo", {"Broke", "Lost"}, {"Undone"});
  auto& model = builder.model;
  auto& steps = model.participants[0].steps;
  steps[0].start = contract::Start::command;
  steps[3].start = contract::Start::all_of;
  steps[4].start = contract::Start::timer;
  steps[4].timeout = {"Join", std::chrono::seconds(1)};
  model.events["Broke"].failure = model.events["Lost"].failure = true;
  for (const auto& [event, role] : {std::pair{"Begun", v1::SagaRole::START},
                                    {"Done", v1::SagaRole::END_DONE},
                                    {"Undone", v1::SagaRole::END_UNDONE}}) {
    auto& added = model.events[event].roles.emplace_back();
    added.set_saga("s");
    added.set_role(role);
  }
  const std::string joined = ": command>Begin Begun>Left>Right L/Broke R>Join Joined timer>Pause ";
  EXPECT_EQ(told_scenarios(model), "happy path" + joined + "Done/Lost end\n" +
                                       "Broke by p.Left: command>Begin Begun>Left>Right Broke/L>Undo R Undone end\n" +
                                       "Lost by p.Pause" + joined + "Lost/Done>Undo Undone end\n" + "time-out p.Pause" +
                                       joined + "Done/Lost end\n");
}

}  // namespace
}  // namespace quadrille::graph
