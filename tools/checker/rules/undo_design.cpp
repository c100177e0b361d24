#include "checker/rules.hpp"
#include "contract/identity.hpp"

#include <algorithm>

namespace quadrille::checker {
namespace {

/// QDR123: what was done last is undone first.
void undone_in_the_wrong_order(const Context& context, const SagaFlow& saga) {
  const auto& graph = context.graph;
  const auto done = saga.steps_of(v1::COMPENSATABLE);
  for (const auto first : done)
    for (const auto second : done) {
      if (first == second || !saga.reaches(first, second) || saga.reaches(second, first)) continue;
      const auto undo_first = compensation_of(graph, graph.step(first));
      const auto undo_second = compensation_of(graph, graph.step(second));
      if (undo_first < 0 || undo_second < 0 || undo_first == undo_second || !saga.reaches(undo_first, undo_second) ||
          saga.reaches(undo_second, undo_first))
        continue;
      context.add("QDR123", Severity::warning, {undo_first, undo_second},
                  graph.label(undo_first) + " undoes " + graph.label(first) + " before " + graph.label(undo_second) +
                      " undoes " + graph.label(second) + ", which was built on it",
                  "let the compensations run in the reverse order of the steps",
                  stations(graph, graph.path({undo_first}, [&](Graph::Node node) { return node == undo_second; })),
                  saga.saga().name);
    }
}

/// Sagas reach the aggregate through `key`, and it exists apart from them: a command outside all sagas writes it, or
/// one saga reaches several of its kind.
bool is_shared_in_fact(const Graph& graph, const contract::Step& undo) {
  const auto& steps = graph.model().find_participant(undo.participant)->steps;
  return std::ranges::any_of(steps, [&](const contract::Step& done) {
    if (done.compensated_by != undo.name || done.key.empty()) return false;
    const auto is_second_key = [&](const contract::Step& other) {
      return !other.key.empty() && other.key != done.key && std::ranges::any_of(done.triggers, [&](const auto& name) {
        return graph.model().events.at(name).find_field(other.key) != nullptr;
      });
    };
    return std::ranges::any_of(steps, [&](const contract::Step& other) {
      return is_second_key(other) || (contract::is_outside_sagas(graph.model(), other) && !other.emits().empty());
    });
  });
}

/// QDR181: between the step and its undo another saga has changed the aggregate; setting the old value loses that.
void undo_that_sets_a_value(const Context& context) {
  const auto& graph = context.graph;
  for (const auto node : graph.all_steps()) {
    const auto& step = graph.step(node);
    if (step.kind != v1::COMPENSATION || step.write != v1::ABSOLUTE) continue;
    for (const auto& emitted : step.emits()) {
      const auto& event = graph.model().events.at(emitted);
      if (!event.shared && !is_shared_in_fact(graph, step)) continue;
      context.add("QDR181", Severity::warning, {node},
                  graph.label(node) + " sets a value of " + event.aggregate +
                      ", which other sagas change at the same time: their changes are lost",
                  "reverse the step's change (write: DELTA) instead of restoring the previous value" +
                      std::string(event.shared ? "" : ", and declare shared: true on the stream"));
      break;
    }
  }
}

/// QDR183: the step takes the key of its triggers, and the compensation passes over the same key in its own.
void undo_with_a_key_of_its_own(const Context& context, Graph::Node node, Graph::Node undo) {
  const auto& graph = context.graph;
  const auto& step = graph.step(node);
  for (const auto& name : graph.step(undo).triggers) {
    const auto& trigger = graph.model().events.at(name);
    const auto& used = graph.step(undo).key_in(trigger);
    const auto has_same_key = [&](const auto& own) {
      return step.key_in(graph.model().events.at(own)) == trigger.key_field;
    };
    if (used == trigger.key_field || step.triggers.empty() || !std::ranges::all_of(step.triggers, has_same_key))
      continue;
    context.add("QDR183", Severity::warning, {undo, node},
                graph.label(undo) + " works on the aggregate that " + trigger.short_name + "." + used + " names, but " +
                    graph.label(node) + ", which it undoes, on that of " + trigger.key_field,
                "remove the key option from " + graph.step(undo).name);
    return;
  }
}

/// QDR183: the compensation's trigger has the field that named the step's aggregate, but another field is used.
void undo_on_another_aggregate(const Context& context, Graph::Node node) {
  const auto& graph = context.graph;
  const auto& step = graph.step(node);
  const auto undo = compensation_of(graph, step);
  if (undo < 0) return;
  if (step.key.empty() || step.key_is_inferred) return undo_with_a_key_of_its_own(context, node, undo);
  for (const auto& name : graph.step(undo).triggers) {
    const auto& trigger = graph.model().events.at(name);
    const auto& used = graph.step(undo).key_in(trigger);
    if (step.key_in(trigger) != step.key || step.key == trigger.key_field || used == step.key) continue;
    // The key of an event is that of the step that emitted it.
    if (used == trigger.key_field && std::ranges::all_of(graph.before(graph.event_node(name)), [&](auto emitter) {
          return graph.step(emitter).key == step.key || graph.step(emitter).key.empty();
        }))
      continue;
    context.add("QDR183", Severity::warning, {undo, node},
                graph.label(undo) + " works on the aggregate that " + trigger.short_name + "." + used + " names, but " +
                    graph.label(node) + ", which it undoes, on that of " + step.key,
                "set key: \"" + step.key + "\" on " + graph.step(undo).name);
    return;
  }
}

}  // namespace

void check_undo_design(const Context& context) {
  for (const auto& saga : context.sagas) undone_in_the_wrong_order(context, saga);
  undo_that_sets_a_value(context);
  for (const auto node : context.graph.all_steps()) undo_on_another_aggregate(context, node);
}

}  // namespace quadrille::checker
