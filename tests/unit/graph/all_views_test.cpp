// The views of many designs show what their contracts declare, and nothing else.
#include "checker/check.hpp"
#include "graph/declared_flow.hpp"
#include "graph/scenario.hpp"
#include "graph/views.hpp"
#include "unit/checker/corpus.hpp"
#include "unit/checker/model_builder.hpp"
#include "unit/graph/drawing_checks.hpp"

#include <functional>

namespace quadrille::graph::all_views {
namespace {

using checker::Graph;
using checker::SagaView;

void for_each_saga(const std::vector<corpus::Design>& designs,
                   const std::function<void(const Graph&, const Views&, const SagaView&)>& visit) {
  for (const auto& design : designs) {
    if (design.model.events.size() > 60) continue;
    const Graph graph(design.model);
    const Views views(graph, {});
    for (const auto& saga : checker::sagas(graph)) {
      SCOPED_TRACE(design.name + ", saga " + saga.name);
      visit(graph, views, saga);
    }
  }
}

bool is_orchestrated(const Graph& graph, const SagaView& saga) {
  return std::ranges::any_of(saga.nodes, [&](auto node) { return graph.is_step(node) && graph.conducts(node); });
}

/// Where the contracts send an event: to its consumers, to an end, or to no step at all.
Texts destinations(const Graph& graph, const SagaView& saga, Graph::Node event) {
  const auto& type = graph.event(event);
  Texts ends;
  for (const auto step : graph.next(event))
    if (saga.nodes.contains(step) && !graph.step(step).timeout) ends.insert(graph.label(step));
  for (const auto& role : type.roles) {
    if (role.saga() != saga.name) continue;
    if (role.role() == v1::SagaRole::END_DONE) ends.insert("COMPLETED");
    if (role.role() == v1::SagaRole::END_UNDONE) ends.insert("CANCELLED");
    if (role.role() == v1::SagaRole::END_STUCK) ends.insert("STUCK");
  }
  if (!ends.empty() || !graph.next(event).empty()) return ends;
  if (!type.is_public && checker::begins_a_delay(graph, event)) return {};
  return {type.is_public || !type.publish_to.empty() ? "anybody" : "nobody"};
}

void expect_declared_steps(const Graph& graph, const SagaView& saga, const Drawing& drawing) {
  Texts edges;
  for (const auto& edge : drawing.edges) edges.insert(row(edge.from, edge.to, edge.labels, name_of(edge.line)));
  for (const auto step : in_flow_order(graph, saga)) {
    const auto& declared = graph.step(step);
    const auto node = std::ranges::find(drawing.nodes, declared.full_name(), &Node::id);
    ASSERT_NE(node, drawing.nodes.end()) << declared.full_name();
    EXPECT_EQ(node->joins, declared.start == contract::Start::all_of) << node->id;
    EXPECT_EQ(node->kind == Kind::pivot, declared.kind == v1::PIVOT) << node->id;
    EXPECT_EQ(node->kind == Kind::compensation, declared.kind == v1::COMPENSATION) << node->id;
    for (const auto& name : declared.emits()) {
      const auto& event = graph.model().events.at(name);
      for (const auto& to : destinations(graph, saga, graph.event_node(name)))
        EXPECT_THAT(edges, testing::Contains(row(node->id, to, std::vector{event.short_name},
                                                 event.failure ? "failure" : "forward")));
    }
  }
}

void expect_only_declared_edges(const Graph& graph, const Drawing& drawing) {
  const auto labels = [&](const std::vector<Graph::Node>& steps) {
    Texts texts;
    for (const auto step : steps) texts.insert(graph.label(step));
    return texts;
  };
  const auto steps = labels(graph.all_steps());
  for (const auto& edge : drawing.edges)
    for (const auto event : edge.events) {
      EXPECT_EQ(labels(graph.before(event)).contains(edge.from), steps.contains(edge.from)) << edge.from;
      EXPECT_EQ(labels(graph.next(event)).contains(edge.to), steps.contains(edge.to)) << edge.to;
    }
}

TEST(AllViews, OfASagaHaveExactlyItsDeclaredStepsAndEvents) {
  for (const auto* designs : {&corpus::programs(), &corpus::faulty_examples()})
    for_each_saga(*designs, [](const Graph& graph, const Views& views, const SagaView& saga) {
      const auto drawing = views.saga(saga, Steps::expanded);
      expect_whole(drawing);
      if (is_orchestrated(graph, saga)) return;
      expect_declared_steps(graph, saga, drawing);
      expect_only_declared_edges(graph, drawing);
    });
}

TEST(AllViews, OfASagaAsWrittenFoldOnlyGeneratedSteps) {
  for_each_saga(corpus::programs(), [](const Graph& graph, const Views& views, const SagaView& saga) {
    const auto written = views.saga(saga, Steps::written);
    const auto ids = ids_in(expect_whole(written));
    expect_whole(draw_declared_flow(graph, saga));
    if (is_orchestrated(graph, saga)) return;
    const auto outline = as_outline(graph, saga, Steps::written);
    for (const auto step : in_flow_order(graph, saga)) {
      if (graph.step(step).origin) continue;
      EXPECT_THAT(ids, testing::Contains(graph.label(step)));
      EXPECT_THAT(outline, testing::HasSubstr(graph.label(step)));
    }
  });
}

TEST(AllViews, WithMessagesAsNodesHaveTheSameConnectionsAndLines) {
  for_each_saga(corpus::programs(), [](const Graph& graph, const Views& views, const SagaView& saga) {
    if (is_orchestrated(graph, saga)) return;
    Texts expected;
    for (const auto& edge : views.saga(saga, Steps::expanded).edges) {
      if (edge.events.empty()) expected.insert(row(edge.from, edge.to, name_of(edge.line)));
      for (const auto event : edge.events) {
        const auto message = "message:" + graph.event(event).name;
        expected.insert({row(edge.from, message, name_of(edge.line)), row(message, edge.to, name_of(edge.line))});
      }
    }
    const auto drawing = views.saga(saga, Steps::expanded, Messages::as_nodes);
    Texts drawn;
    for (const auto& edge : expect_whole(drawing).edges) drawn.insert(row(edge.from, edge.to, name_of(edge.line)));
    EXPECT_EQ(drawn, expected);
  });
}

TEST(AllViews, WithoutFailuresOrTimeoutsAreAPartOfTheWholeView) {
  for_each_saga(corpus::programs(), [](const Graph&, const Views& views, const SagaView& saga) {
    const auto whole = views.saga(saga, Steps::written);
    for (const auto hidden : {Line::failure, Line::timer}) {
      const auto part =
          present(whole, {.hide_failures = hidden == Line::failure, .hide_timeouts = hidden == Line::timer});
      EXPECT_THAT(ids_in(expect_whole(part)), testing::IsSubsetOf(ids_in(whole)));
      EXPECT_EQ(std::ranges::count(part.edges, hidden, &Edge::line), 0);
      EXPECT_TRUE(hidden == Line::timer || ids_in(part).contains("COMPLETED")) << "no way to the end is left";
    }
  });
}

TEST(AllViews, OfScenariosTellOnlyWhatCanHappen) {
  for_each_saga(corpus::programs(), [](const Graph& graph, const Views&, const SagaView& saga) {
    Texts names;
    for (const auto& scenario : scenarios(graph, saga)) {
      EXPECT_TRUE(names.insert(scenario.name).second) << scenario.name;
      for (const auto& beat : scenario.beats) {
        if (beat.event < 0 || beat.from < 0) continue;
        EXPECT_THAT(graph.emitters(beat.event), testing::Contains(beat.from)) << scenario.name;
        EXPECT_THAT(beat.to, testing::IsSubsetOf(graph.next(beat.event))) << scenario.name;
        EXPECT_THAT(beat.otherwise, testing::Not(testing::Contains(beat.event))) << scenario.name;
      }
    }
    EXPECT_THAT(names, testing::Contains("happy path"));
  });
}

TEST(AllViews, ShowASubscriberOfEveryEvent) {
  for (const auto& design : corpus::programs()) {
    checker::ModelBuilder builder("zoo");
    for (const auto& [name, event] : design.model.events) builder.step("On" + event.short_name, {name}, {});
    auto model = design.model;
    for (auto& step : model.participants.emplace_back(builder.model.participants.front()).steps)
      step.kind = v1::OBSERVER;
    const Graph graph(model);
    const Views views(graph, {});
    for (const auto& saga : checker::sagas(graph)) {
      SCOPED_TRACE(design.name + ", saga " + saga.name);
      const auto drawing = views.saga(saga, Steps::written);
      const auto ids = ids_in(expect_whole(drawing));
      for (const auto node : saga.nodes)
        EXPECT_TRUE(graph.is_step(node) || ids.contains("zoo.On" + graph.label(node))) << graph.label(node);
    }
  }
}

TEST(AllViews, OfAFindingHaveTheStepsThatItIsAbout) {
  for (const auto& design : corpus::faulty_examples()) {
    if (design.model.events.size() > 60) continue;
    const Graph graph(design.model);
    const auto findings = checker::check(graph, checker::sagas(graph));
    const Views views(graph, {.findings = findings});
    for (const auto& finding : findings) {
      SCOPED_TRACE(design.name + ", " + finding.code);
      const auto drawing = views.finding(finding, true);
      const auto ids = ids_in(expect_whole(drawing));
      EXPECT_THAT(drawing.title, testing::StartsWith(finding.code + ": "));
      for (const auto step : graph.all_steps())
        EXPECT_TRUE(ids.contains(graph.label(step)) || std::ranges::count(finding.about, graph.label(step)) == 0);
    }
  }
}

}  // namespace
}  // namespace quadrille::graph::all_views
