// The exports and reports of many designs agree with their contracts.
#include "checker/check.hpp"
#include "checker/report.hpp"
#include "graph/export/export.hpp"
#include "graph/report/report_model.hpp"
#include "graph/report/report_pictures.hpp"
#include "unit/checker/corpus.hpp"
#include "unit/checker/golden.hpp"
#include "unit/checker/model_builder.hpp"
#include "unit/graph/drawing_checks.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::graph::all_views {
namespace {

using nlohmann::json;

const corpus::Design& program(std::string_view name) {
  return *std::ranges::find(corpus::programs(), name, &corpus::Design::name);
}

json report_model(const corpus::Design& design) {
  const checker::Graph graph(design.model);
  report::Report input{graph, {}, checker::check(graph, checker::sagas(graph))};
  for (const auto& saga : checker::sagas(graph)) input.sagas.push_back({saga, scenarios(graph, saga)});
  input.comments = report::event_comments(design.model, design.contracts.pool());
  return report::model_of(input);
}

void expect_targets_of_references(const json& document, const json& part) {
  if (!part.is_structured()) return;
  if (part.contains("$ref")) {
    const json::json_pointer target(part["$ref"].get<std::string>().substr(1));
    EXPECT_TRUE(document.contains(target)) << part;
  }
  for (const auto& child : part) expect_targets_of_references(document, child);
}

TEST(AllExports, InAsyncApiHaveAnOperationForEachEventOfTheParticipant) {
  for (const auto* name : {"card", "examples/bookshop", "hostile", "orchestrated", "render", "retry", "shop"})
    for (const auto& participant : program(name).model.participants) {
      SCOPED_TRACE(name + (" " + participant.name));
      const auto document =
          json::parse(exports::asyncapi(program(name).model, participant, program(name).contracts.pool()));
      expect_targets_of_references(document, document);
      Texts declared;
      for (const auto& step : participant.steps) {
        for (const auto& event : step.triggers) declared.insert(row(step.name, "receive", "#/channels/" + event));
        for (const auto& event : step.emits()) declared.insert(row(step.name, "send", "#/channels/" + event));
      }
      Texts exported;
      for (const auto& operation : document["operations"])
        for (const auto& step : operation["x-quadrille-steps"])
          exported.insert(row(step.get<std::string>(), operation["action"].get<std::string>(),
                              operation["channel"]["$ref"].get<std::string>()));
      EXPECT_EQ(exported, declared);
    }
}

TEST(AllExports, InAReportLinkEachStepWithItsEvents) {
  for (const auto* name : {"card", "examples/bookshop", "hostile", "render", "retry", "shop"}) {
    const auto model = report_model(program(name));
    Texts declared;
    for (const auto& participant : program(name).model.participants)
      for (const auto& step : participant.steps) {
        for (const auto& event : step.triggers) declared.insert(row(step.full_name(), "to", event));
        for (const auto& event : step.emits()) declared.insert(row(step.full_name(), "by", event));
      }
    Texts of_steps;
    Texts of_events;
    const auto name_in = [&](const char* list, const json& index) {
      return model[list].at(index.get<std::size_t>())["name"].get<std::string>();
    };
    for (const auto& step : model["steps"]) {
      const auto label = step["name"].get<std::string>();
      for (const auto& event : step["triggers"]) of_steps.insert(row(label, "to", name_in("events", event)));
      for (const auto& group : step["outcomes"])
        for (const auto& event : group["events"]) of_steps.insert(row(label, "by", name_in("events", event)));
    }
    for (const auto& event : model["events"])
      for (const auto* side : {"by", "to"})
        for (const auto& step : event[side])
          of_events.insert(row(name_in("steps", step), side, event["name"].get<std::string>()));
    EXPECT_EQ(of_steps, declared) << name;
    EXPECT_THAT(of_events, testing::IsSupersetOf(declared)) << name;  // also the commands that a saga waits for
  }
}

/// A line for each entry of each member.
std::string by_entries(const json& document) {
  std::string text;
  for (const auto& member : document.items()) {
    text += member.key() + ":\n";
    for (const auto& entry : member.value().items())
      text += "  " + (member.value().is_object() ? entry.key() + ": " : "") + entry.value().dump() + "\n";
  }
  return text;
}

TEST(AllExports, OfASmallDesignAreAsRecorded) {
  const auto& design = program("retry");
  auto report = report_model(design);
  report.erase("rules");
  expect_golden("retry-report.txt", by_entries(report));
  const auto& participant = design.model.participants.back();
  expect_golden("retry-asyncapi.json", exports::asyncapi(design.model, participant, design.contracts.pool()));
}

TEST(AllExports, InACanvasMissTheCompensationOfABranchBesideAFailure) {
  const auto design = std::ranges::find(corpus::faulty_examples(), "QDR122_parallel", &corpus::Design::name);
  const checker::Graph graph(design->model);
  expect_golden("parallel-canvas.txt", exports::canvas(graph, checker::sagas(graph).at(0)));
}

TEST(AllExports, ReportOfALargeSystemHasItsGroupsAndListsTheEdgesOfAHugeSaga) {
  checker::ModelBuilder builder("long");
  for (std::size_t i = 0; i <= most_nodes; ++i)
    builder.step("S" + std::to_string(i), {"E" + std::to_string(i)}, {"E" + std::to_string(i + 1)});
  auto& role = builder.model.events.at("E0").roles.emplace_back();
  role.set_saga("huge");
  role.set_role(v1::SagaRole::START);
  for (int i = 10; i < 31; ++i)
    builder.model.participants.push_back({"s" + std::to_string(i), i < 20 ? "blue" : "red"});
  const checker::Graph graph(builder.model);
  const report::Report input{graph, {{checker::sagas(graph).at(0), {}}}, {}};
  nlohmann::json model;  // without services and events, whose pictures would take long
  report::add_pictures(input, model);

  const Views views(graph, {});
  auto edges = nlohmann::json::array();
  for (const auto& edge : views.saga(input.sagas[0].view, Steps::written).edges)
    edges.push_back({{"from", edge.from}, {"to", edge.to}, {"labels", edge.labels}});
  EXPECT_GE(edges.size(), most_nodes);
  EXPECT_EQ(model["sagas"][0]["edges"], edges);
  EXPECT_FALSE(model["sagas"][0].contains("picture"));
  std::string groups;
  for (const auto& group : model["system"]["groups"])
    groups += row(group.at("name").dump(), group.at("services").size(), group.at("picture").is_number());
  EXPECT_EQ(groups, " \"blue\" 10 1\n \"no owner\" 1 1\n \"red\" 11 1\n");
}

}  // namespace
}  // namespace quadrille::graph::all_views
