#include "checker/rules.hpp"

#include <algorithm>

namespace quadrille::checker {
namespace {

/// QDR129: a step that is said to leave nothing, and leaves something.
void query_that_changes(const Context& context) {
  const auto& graph = context.graph;
  for (const auto& saga : context.sagas) {
    for (const auto node : saga.steps()) {
      const auto& step = graph.step(node);
      if (step.kind != v1::QUERY && step.kind != v1::OBSERVER) continue;
      std::string why;
      if (!step.holds.empty())
        why = "takes the hold " + step.holds.front();
      else if (step.write != v1::WRITE_UNSPECIFIED)
        why = "declares how it writes";
      if (why.empty()) continue;
      context.add(
          "QDR129", Severity::warning, {node},
          graph.label(node) + " is " + v1::StepKind_Name(step.kind) + ", which leaves nothing to undo, but " + why,
          "make it COMPENSATABLE with a compensation, or remove that option if it changes nothing", {},
          saga.saga().name);
    }
  }
}

/// QDR134: a call to the outside that is repeated until it succeeds, with nothing that tells it is the same call.
void outside_call_without_a_key(const Context& context) {
  const auto& graph = context.graph;
  for (const auto node : graph.all_steps()) {
    const auto& step = graph.step(node);
    const auto* participant = graph.model().find_participant(step.participant);
    if (!participant->external || step.kind != v1::RETRIABLE || !step.idempotency_key.empty()) continue;
    context.add(
        "QDR134", Severity::warning, {node},
        graph.label(node) + " belongs to an external participant and is repeated, but names no idempotency_key",
        "name the field that the other system uses to detect duplicates, such as idempotency_key: \"{order_id}\"");
  }
}

/// QDR168: a read model of several streams.
void observer_of_several_streams(const Context& context) {
  const auto& graph = context.graph;
  for (const auto& participant : graph.model().participants) {
    std::vector<std::pair<Graph::Node, Graph::Node>> observed;  // step and event
    for (const auto& step : participant.steps)
      if (step.kind == v1::OBSERVER && step.start != contract::Start::all_of && step.emits().empty() &&
          !participant.external)
        for (const auto& name : step.triggers) observed.emplace_back(graph.step_node(step), graph.event_node(name));
    if (observed.size() < 2) continue;
    for (const auto& cause : observed) {
      const auto effect = std::ranges::find_if(observed, [&](const auto& other) {
        return graph.event(other.second).context != graph.event(cause.second).context &&
               std::ranges::any_of(context.sagas, [&](const SagaFlow& saga) {
                 return !saga.outside(cause.second) && !saga.outside(other.second) &&
                        saga.reaches(cause.second, other.second);
               });
      });
      if (effect == observed.end()) continue;
      context.add("QDR168", Severity::note, {effect->first, cause.first},
                  participant.name + " can get " + graph.label(effect->second) + " before its cause " +
                      graph.label(cause.second) + ", because they are in different streams",
                  "if both write one row, let each set only its own columns, with INSERT ... ON CONFLICT DO UPDATE");
      break;
    }
  }
}

}  // namespace

void check_step_kinds(const Context& context) {
  query_that_changes(context);
  observer_of_several_streams(context);
  outside_call_without_a_key(context);
}

}  // namespace quadrille::checker
