#include "graph/report/report_model.hpp"

#include "checker/rule_book.hpp"
#include "core/lower_case.hpp"
#include "core/time_text.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>

namespace quadrille::report {
namespace {

using checker::Graph;
using nlohmann::json;

std::string place(const contract::Location& location) {
  if (location.line == 0) return location.file;
  return location.file + ":" + std::to_string(location.line) + ":" + std::to_string(location.column);
}

/// Where nodes of the graph are in the page's lists.
struct Places {
  explicit Places(const Graph& graph) {
    for (const auto node : graph.all_steps()) of.emplace(node, static_cast<int>(of.size()));
    const auto steps = static_cast<int>(of.size());
    for (const auto node : graph.all_events()) of.emplace(node, static_cast<int>(of.size()) - steps);
  }
  [[nodiscard]] std::vector<int> among(const Graph& graph, const std::vector<Graph::Node>& nodes, bool steps) const {
    std::vector<int> result;
    for (const auto node : nodes)
      if (graph.is_step(node) == steps) result.push_back(of.at(node));
    return result;
  }
  std::map<Graph::Node, int> of;
};

json step_json(const Graph& graph, const Places& places, Graph::Node node) {
  const auto& step = graph.step(node);
  const auto indices = [&](const std::vector<std::string>& names) {
    auto list = json::array();
    for (const auto& name : names) list.push_back(places.of.at(graph.event_node(name)));
    return list;
  };
  static constexpr const char* starts[] = {"event", "all of", "any of", "timer", "command"};
  auto outcomes = json::array();
  for (const auto& group : step.outcomes)
    outcomes.push_back(
        {{"exclusive", group.exclusive}, {"nothing", group.may_be_nothing}, {"events", indices(group.events)}});
  json entry{{"name", graph.label(node)},
             {"participant", step.participant},
             {"kind", step.kind == v1::STEP_KIND_UNSPECIFIED ? "operation" : lower_case(v1::StepKind_Name(step.kind))},
             {"start", starts[static_cast<std::size_t>(step.start)]},
             {"input", step.input},
             {"triggers", indices(step.triggers)},
             {"outcomes", std::move(outcomes)},
             {"arms", places.among(graph, graph.next(node), true)},
             {"place", place(step.location)}};
  if (!step.compensated_by.empty()) entry["compensated_by"] = step.compensated_by;
  if (graph.by_person(node))
    entry["by_person"] = true;
  else if (step.timeout)
    entry["timeout"] = {{"armed_by", step.timeout->armed_by}, {"after", duration_text(step.timeout->after)}};
  if (step.bound) entry["bound"] = {{"loop", step.bound->loop}, {"max", step.bound->max}, {"exit", step.bound->exit}};
  if (step.null_safe) entry["null_safe"] = true;
  for (const auto& [name, list] : {std::pair{"settles", &step.settles}, std::pair{"sagas", &step.sagas},
                                   std::pair{"holds", &step.holds}, std::pair{"releases", &step.releases}})
    if (!list->empty()) entry[name] = *list;
  return entry;
}

json event_json(const Report& input, const Places& places, Graph::Node node) {
  const auto& graph = input.graph;
  const auto comment = [&](const std::string& name) {
    return input.comments.contains(name) ? input.comments.at(name) : "";
  };
  const auto& event = graph.event(node);
  auto roles = json::array();
  for (const auto& role : event.roles)
    roles.push_back({{"saga", role.saga()}, {"role", lower_case(v1::SagaRole::Role_Name(role.role()))}});
  auto fields = json::array();
  for (const auto& field : event.fields)
    fields.push_back({{"name", field.name}, {"type", field.type}, {"comment", comment(event.name + "." + field.name)}});
  return {{"name", event.name},
          {"short", event.short_name},
          {"context", event.context},
          {"aggregate", event.aggregate},
          {"subject", input.views.asyncapi ? event.subject : event.subject_pattern()},
          {"protocol", input.protocols.contains(event.name) ? input.protocols.at(event.name) : ""},
          {"key", event.key_field},
          {"failure", event.failure},
          {"public", event.is_public},
          {"deprecated", event.deprecated},
          {"roles", std::move(roles)},
          {"fields", std::move(fields)},
          {"comment", comment(event.name)},
          {"personal", event.personal_fields},
          {"by", places.among(graph, graph.before(node), true)},
          {"to", places.among(graph, graph.next(node), true)},
          {"place", place(event.location)}};
}

json participants_json(const contract::Model& model) {
  auto list = json::array();
  for (const auto& participant : model.participants)
    list.push_back({{"name", participant.name},
                    {"owner", participant.owner},
                    {"description", participant.description},
                    {"external", participant.external},
                    {"service", participant.service},
                    {"place", place(participant.location)}});
  return list;
}

json saga_json(const Graph& graph, const Saga& saga) {
  auto scenarios = json::array();
  for (const auto& scenario : saga.scenarios) {
    auto lit = json::array();
    for (const auto node : scenario.nodes) lit.push_back(graph.label(node));
    const bool timed = std::ranges::count(scenario.beats, graph::Beat::Kind::timer, &graph::Beat::kind) > 0;
    scenarios.push_back({{"name", scenario.name}, {"lit", std::move(lit)}, {"timed", timed}});
  }

  const auto* declared = graph.model().find_saga(saga.view.name);
  return {{"name", saga.view.name},
          {"deadline", declared == nullptr ? "" : duration_text(declared->deadline)},
          {"scenarios", std::move(scenarios)}};
}

json finding_json(const checker::Finding& finding) {
  auto witness = json::array();
  for (const auto& station : finding.witness)
    witness.push_back({{"label", station.label}, {"place", place(station.location)}});
  return {{"code", finding.code},
          {"severity", checker::name_of(finding.severity)},
          {"message", finding.message},
          {"hint", finding.hint},
          {"place", place(finding.location)},
          {"saga", finding.saga},
          {"suppressed", finding.suppressed},
          {"witness", std::move(witness)}};
}

}  // namespace

json model_of(const Report& input) {
  const auto& graph = input.graph;
  const Places places(graph);
  json model{{"participants", participants_json(graph.model())}};
  auto& steps = model["steps"] = json::array();
  for (const auto node : graph.all_steps()) steps.push_back(step_json(graph, places, node));
  auto& events = model["events"] = json::array();
  for (const auto node : graph.all_events()) events.push_back(event_json(input, places, node));
  auto& sagas = model["sagas"] = json::array();
  for (const auto& saga : input.sagas) sagas.push_back(saga_json(graph, saga));
  model["asyncapi"] = input.views.asyncapi;
  auto& findings = model["findings"] = json::array();
  for (const auto& finding : input.findings) findings.push_back(finding_json(finding));
  auto& rules = model["rules"] = json::array();
  for (const auto& rule : checker::rule_book())
    rules.push_back({{"code", rule.code}, {"title", rule.title}, {"why", rule.why}, {"repair", rule.repair}});
  return model;
}

}  // namespace quadrille::report
