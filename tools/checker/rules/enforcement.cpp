// Designs in which the runtime's four rules would not do what their author means.
#include "checker/rules.hpp"
#include "checker/rules/polls.hpp"
#include "checker/rules/waiting_pivots.hpp"
#include "checker/unsound.hpp"
#include "contract/identity.hpp"
#include "contract/open_events.hpp"
#include "contract/undo_loops.hpp"
#include "contract/waits.hpp"
#include "history/generated_steps.hpp"

#include <algorithm>

namespace quadrille::checker {
namespace {

/// QDR126: a compensation undoes the work of its own saga only.
void compensation_of_another_saga(const Context& context) {
  const auto& graph = context.graph;
  for (const auto& saga : context.sagas)
    for (const auto undo : saga.steps_of(v1::COMPENSATION)) {
      std::vector<Graph::Node> done;
      for (const auto& step : graph.model().find_participant(graph.step(undo).participant)->steps)
        if (step.compensated_by == graph.step(undo).name) done.push_back(graph.step_node(step));
      const auto is_elsewhere = [&](Graph::Node step) {
        return saga.outside(step) && !graph.reach({step}).contains(saga.saga().starts.front()) &&
               std::ranges::any_of(context.sagas, [&](const SagaFlow& other) { return !other.outside(step); });
      };
      if (done.empty() || !std::ranges::all_of(done, is_elsewhere)) continue;
      context.add("QDR126", Severity::error, {undo, done.front()},
                  graph.label(undo) + " finds nothing to undo in saga " + saga.saga().name + ", because " +
                      graph.label(done.front()) + " belongs to another saga",
                  "give this saga a RETRIABLE step of its own, which reads the earlier event from its state", {},
                  saga.saga().name);
    }
}

/// The steps that get the field from this event, also through steps without code.
std::vector<Graph::Node> readers_of(const Graph& graph, Graph::Node event, const std::string& field) {
  std::vector<Graph::Node> readers;
  const auto loses_it = [&](Graph::Node node) {
    return graph.is_step(node) ? !graph.step(node).passes_on : graph.event(node).find_field(field) == nullptr;
  };
  for (const auto node : graph.reach({event}, loses_it))
    if (!graph.is_step(node)) readers.insert(readers.end(), graph.next(node).begin(), graph.next(node).end());
  return readers;
}

/// Whether a success of the step, other than a start or an end, has this field.
bool emits_field(const Graph& graph, Graph::Node step, const std::string& field) {
  return std::ranges::any_of(graph.next(step), [&](Graph::Node node) {
    if (graph.is_step(node)) return false;
    const auto& event = graph.event(node);
    return !event.failure && event.roles.empty() && event.find_field(field) != nullptr;
  });
}

/// Whether the field stays empty when the compensation has nothing to undo. An amount stays zero even if the trigger
/// has it, because nothing was refunded.
bool stays_empty(const Graph& graph, Graph::Node done, Graph::Node undo, const contract::EventType& event,
                 const contract::Field& field) {
  if (field.name == event.key_field) return false;
  if (contract::may_be_summed(graph.model(), event, field)) return true;
  if (!field.text && emits_field(graph, done, field.name)) return true;
  const auto lacks_it = [&](const std::string& trigger) {
    return graph.model().events.at(trigger).find_field(field.name) == nullptr;
  };
  return std::ranges::any_of(graph.step(undo).triggers, lacks_it);
}

/// QDR126: a compensation with nothing to undo has only its trigger to fill its event from.
void field_lost_without_the_step(const Context& context, const SagaFlow& saga, Graph::Node done, Graph::Node undo) {
  const auto& graph = context.graph;
  for (const auto& name : graph.step(undo).emits()) {
    const auto& event = graph.model().events.at(name);
    for (const auto& field : event.fields) {
      if (!stays_empty(graph, done, undo, event, field)) continue;
      for (const auto next : readers_of(graph, graph.event_node(name), field.name)) {
        const bool is_key = graph.step(next).key == field.name;
        const auto needs_it = [&](Graph::Node step) {
          return compensation_of(graph, graph.step(step)) == next && emits_field(graph, step, field.name);
        };
        if (!is_key && std::ranges::none_of(saga.steps(), needs_it)) continue;
        context.add("QDR126", Severity::error, {undo, next},
                    graph.label(next) + " gets no " + field.name + " from " + event.short_name + " when " +
                        graph.label(undo) + " has nothing to undo",
                    is_key ? "add " + field.name + " to each trigger of " + graph.step(undo).name
                           : "remove or rename that field of " + event.short_name + ", and let " +
                                 graph.step(next).name + " take the event that it undoes",
                    {}, saga.saga().name);
      }
    }
  }
}

/// QDR126: a compensation with nothing to undo emits the first of its alternatives, and no items.
void result_without_the_step(const Context& context, const SagaFlow& saga, Graph::Node done, Graph::Node undo) {
  const auto& graph = context.graph;
  const auto& step = graph.step(undo);
  const auto warn = [&](Graph::Node next, const std::string& what, const std::string& hint) {
    context.add("QDR126", Severity::error, {undo, next},
                graph.label(next) + what + " when " + graph.label(undo) + " has nothing to undo", hint, {},
                saga.saga().name);
  };
  for (const auto& group : step.outcomes) {
    if (group.events.empty()) continue;
    const auto first = graph.event_node(group.events.front());
    for (const auto next : graph.next(first)) {
      const auto& reader = graph.step(next);
      if (group.repeated && reader.kind == v1::COMPENSATION)
        warn(next, " gets no item", "fan out in a step of its own, after " + step.name);
      if (reader.passes_on || reader.kind == v1::COMPENSATION || step.leaves_open(graph.event(first))) continue;
      for (const auto& name : group.events) {
        const auto& others = graph.before(next);
        const auto other = graph.event_node(name);
        const auto rejoins = [&](Graph::Node later) { return saga.reaches(next, later) && !saga.reaches(later, next); };
        if (!std::ranges::contains(others, other) && !graph.event(other).failure &&
            std::ranges::any_of(graph.next(other), rejoins))
          warn(next, " runs",
               "make " + graph.label(other) +
                   " the first of the alternatives, or add a first one that causes no effect");
      }
      const auto is_amount = [&](const contract::Field& field) {
        return !field.text && std::ranges::any_of(graph.next(done), [&](Graph::Node event) {
          return !graph.is_step(event) && graph.event(event).find_field(field.name) != nullptr &&
                 std::ranges::any_of(graph.next(event), [&](Graph::Node one) {
                   return graph.step(one).participant == reader.participant;
                 });
        });
      };
      if (step.passes_on && reader.kind == v1::OBSERVER && std::ranges::any_of(graph.event(first).fields, is_amount))
        warn(next, " gets the full amount",
             "remove passes_on, and let " + step.name + " take the event that it undoes");
    }
  }
}

/// Whether `from` leads to `to` within the saga and without the step `avoided`.
bool leads_to(const SagaFlow& saga, const std::vector<Graph::Node>& from, Graph::Node to, Graph::Node avoided = -1) {
  return !saga.way_without(from, to, [&](Graph::Node node) { return node == avoided; }).empty();
}

/// The compensation's first event begins another round, although a step beside the loop can trigger it.
bool cannot_leave_its_loop(const SagaFlow& saga, Graph::Node done, Graph::Node undo) {
  const auto& graph = saga.graph();
  const auto events = graph.step(undo).emits();
  return !events.empty() && leads_to(saga, {graph.event_node(events.front())}, done, undo) &&
         std::ranges::any_of(saga.steps(), [&](Graph::Node step) {
           return !saga.reaches(undo, step) && saga.reaches(step, undo) && !leads_to(saga, {step}, done, undo) &&
                  saga.beside(step, done);
         });
}

/// QDR126: what null_safe cannot make safe.
void overtaking_compensation(const Context& context, const SagaFlow& saga, Graph::Node done, Graph::Node undo) {
  const auto& graph = context.graph;
  if (saga.outside(undo) || std::ranges::contains(saga.saga().roots, done)) return;
  if (saga.way_without(saga.saga().roots, undo, [&](Graph::Node other) { return other == done; }).empty()) return;
  field_lost_without_the_step(context, saga, done, undo);
  result_without_the_step(context, saga, done, undo);
  if (saga.reaches(undo, done) && contract::undo_loop(graph.model(), graph.step(undo)) !=
                                      contract::undo_loop(graph.model(), graph.step(undo), false))
    context.add(
        "QDR126", Severity::error, {undo, done},
        graph.label(undo) + " cannot stop the next round of " + graph.label(done) +
            " when it is triggered from outside their loop, because its program does not see that loop",
        "declare the participants of the loop and of that trigger in one file, or arm the timeout in each round", {},
        saga.saga().name);
  if (saga.reaches(undo, done) && cannot_leave_its_loop(saga, done, undo))
    context.add(
        "QDR126", Severity::error, {undo, done},
        graph.label(undo) + " cannot stop the next round of " + graph.label(done) +
            " when it is triggered from outside their loop",
        "give " + graph.step(undo).name + " a first alternative that leaves the loop, or arm the timeout in each round",
        {}, saga.saga().name);
  if (!contract::have_same_key(graph.model(), graph.step(done), graph.step(undo)))
    context.add("QDR126", Severity::error, {undo, done},
                graph.label(undo) + " may run before " + graph.label(done) +
                    " and names its aggregate by another field, so it has to wait for that step",
                "give both steps the same option `key`, and add that field to their triggers", {}, saga.saga().name);
}

/// QDR110: an event wins against a step that the saga needs, and nothing follows it.
void decision_that_leads_nowhere(const Context& context, const SagaFlow& saga, Graph::Node winner, Graph::Node loser,
                                 Severity severity) {
  const auto& graph = context.graph;
  const auto& step = graph.step(winner);
  if (step.kind == v1::OBSERVER || graph.step(loser).kind == v1::OBSERVER || step.outcomes.size() != 1) return;
  const auto goes_on = [&](Graph::Node next) {
    if (!graph.is_step(next) || graph.step(next).kind == v1::OBSERVER) return false;
    const bool is_timer_of_the_same_race = graph.step(next).timeout && saga.settle_each_other(next, loser);
    return !is_timer_of_the_same_race;
  };
  for (const auto& name : step.emits()) {
    const auto node = graph.event_node(name);
    const auto& event = graph.event(node);
    // Another rule reports an event that is not public and has no consumer.
    if (!event.is_public || !event.roles.empty() || step.leaves_open(event)) continue;
    if (std::ranges::any_of(graph.next(node), goes_on) || std::ranges::any_of(graph.next(winner), goes_on)) continue;
    context.add("QDR110", severity, {winner, node},
                graph.label(winner) + " wins against " + graph.label(loser) + " with " + event.short_name +
                    ", and nothing follows",
                history::generated(graph, winner)
                    ? "let a step carry the saga on from it"
                    : "if that event decides nothing, add leaves_open: \"" + event.short_name + "\" to " + step.name +
                          "; otherwise let a step carry the saga on from it",
                {}, saga.saga().name);
  }
}

/// The saga has both kinds of end in this model, and cannot complete without the step.
bool is_needed(const SagaFlow& saga, Graph::Node step) {
  const auto& view = saga.saga();
  return !view.done.empty() && !view.undone.empty() && std::ranges::all_of(view.done, [&](Graph::Node end) {
    return saga.way_without(view.roots, end, [&](Graph::Node node) { return node == step; }).empty();
  });
}

/// The branch asks for the compensation, and does not begin another run of its step.
bool leads_only_to_compensation(const SagaFlow& saga, Graph::Node branch, Graph::Node done, Graph::Node undo) {
  if (branch == undo) return true;
  if (branch == done || leads_to(saga, {branch}, done, undo)) return false;
  return leads_to(saga, {branch}, undo);
}

/// QDR126: the rules know a new round by its cause. If one event leads both to a compensation and, past it, to the next
/// run of its step, then that run counts as late, or is undone with the earlier one.
void compensation_beside_its_loop(const Context& context, const SagaFlow& saga, Graph::Node done) {
  const auto& graph = context.graph;
  const auto undo = compensation_of(graph, graph.step(done));
  if (undo < 0 || saga.outside(undo) || graph.conducts(undo)) return;
  const bool repeats_without_compensation = leads_to(saga, graph.next(done), done, undo);
  if (!repeats_without_compensation) return;
  for (const auto& finding : context.findings)
    if (finding.code == "QDR122" && finding.saga == saga.saga().name) return;  // its repair changes these branches
  for (const auto event : saga.events()) {
    if (!saga.reaches(done, event) || !leads_to(saga, {event}, done, undo)) continue;
    for (const auto branch : graph.next(event)) {
      // A timeout or a command from outside cancels all rounds.
      if (saga.outside(branch) || graph.step(branch).timeout || !graph.step(branch).continues.empty()) continue;
      if (!leads_only_to_compensation(saga, branch, done, undo)) continue;
      return context.add(
          "QDR126", Severity::error, {undo, done},
          graph.label(event) + " leads to " + graph.label(undo) + " and, beside it, to another run of " +
              graph.label(done) + ", so the compensation can prevent or undo that run too",
          "begin the next round with an event of " + graph.step(undo).name + ", or leave the loop before it runs", {},
          saga.saga().name);
    }
  }
}

/// QDR110: a rival competes with one round of the pivot if it begins a next one, and otherwise with all rounds.
void rival_of_a_repeated_pivot(const Context& context, const SagaFlow& saga, Graph::Node pivot, Graph::Node rival) {
  const auto& graph = context.graph;
  const auto& step = graph.step(pivot);
  if (graph.step(rival).kind == v1::OBSERVER || (step.bound && step.emits().size() <= 2)) return;
  const bool is_per_round = std::ranges::any_of(graph.next(rival), [&](Graph::Node event) {
    return !graph.is_step(event) && !graph.step(rival).leaves_open(graph.event(event)) &&
           leads_to(saga, {event}, pivot);
  });
  for (const auto node : graph.next(pivot)) {
    const auto competes_again = [&](Graph::Node other) {
      return other != rival && saga.settle_each_other(other, rival) && leads_to(saga, {node}, other);
    };
    if (graph.is_step(node) || !step.is_result(graph.event(node).name) ||
        std::ranges::none_of(saga.steps_of(v1::PIVOT), competes_again))
      continue;
    const auto& event = graph.event(node);
    if (step.leaves_open(event) && is_per_round &&
        !contract::round_ending_events(graph.model(), step, graph.step(rival)).contains(event.name))
      context.add("QDR110", Severity::error, {pivot, node},
                  graph.label(rival) + " can still run after " + event.short_name + ", and both begin a round of " +
                      graph.label(pivot),
                  "remove " + event.short_name + " from the leaves_open of " + step.name, {}, saga.saga().name);
    const bool wins_for_good = !step.leaves_open(event) && !std::ranges::contains(step.continues, event.name);
    if (wins_for_good && !is_per_round && !saga.reaches(node, rival))
      context.add("QDR110", Severity::error, {pivot, node},
                  graph.label(pivot) + " wins against " + graph.label(rival) + " with " + event.short_name +
                      ", although the two compete again",
                  "if that event decides nothing, add leaves_open: \"" + event.short_name + "\" to " + step.name +
                      "; otherwise let a RETRIABLE step follow it",
                  {}, saga.saga().name);
  }
}

/// QDR160: only one aggregate can tell which of two steps came first.
void rivals_on_two_aggregates(const Context& context, const SagaFlow& saga, Graph::Node pivot, Graph::Node rival) {
  const auto& graph = context.graph;
  const auto& one = graph.step(pivot);
  const auto& other = graph.step(rival);
  // A command, a timer and a step that continues a wait get their aggregate from that wait.
  const auto names_aggregate_by_trigger = [](const contract::Step& step) {
    return !step.triggers.empty() && step.continues.empty();
  };
  if (!names_aggregate_by_trigger(one) || !names_aggregate_by_trigger(other)) return;
  if (one.key.empty() && other.key.empty()) return;
  if (contract::have_same_key(graph.model(), one, other)) return;
  context.add(
      "QDR160", Severity::error, {rival, pivot},
      graph.label(rival) + " names its aggregate by another field than " + graph.label(pivot) + ", so both can win",
      "give both steps the same option `key`, and add that field to their triggers", {}, saga.saga().name);
}

/// QDR139: an orchestrator waits for the reply of a step that a timer or a client's command has ruled out.
void command_without_a_reply(const Context& context, const SagaFlow& saga, Graph::Node commanded, Graph::Node rival) {
  const auto& graph = context.graph;
  const auto& step = graph.step(commanded);
  const auto& other = graph.step(rival);
  const bool undoes = step.kind == v1::COMPENSATION;
  if (other.is_commanded || other.kind == v1::OBSERVER) return;
  const bool is_past_undoing = step.kind == v1::PIVOT || step.kind == v1::RETRIABLE;
  const bool needs_its_reply = undoes ? !contract::outlasts_wait(step, other) : is_past_undoing;
  if (!needs_its_reply) return;
  for (const auto& name : other.emits()) {
    const auto& event = graph.model().events.at(name);
    const bool is_a_reply = event.failure && std::ranges::contains(step.emits(), name);
    if (other.leaves_open(event) || is_a_reply) continue;
    return context.add(
        "QDR139", Severity::error, {commanded, rival},
        graph.label(commanded) + " gives its orchestrator no reply after " + graph.label(rival) + " has won with " +
            event.short_name,
        undoes ? "remove the settles between the two, and let " + other.name + " undo nothing but holds"
               : "make " + other.name + " an OBSERVER if it only reminds, or let it return a failure of the pivot",
        {}, saga.saga().name);
  }
}

/// QDR110: `settles` between an observer and a reminder would do nothing.
void observer_of_a_reminder(const Context& context, const SagaFlow& saga, Graph::Node observer, Graph::Node timer) {
  const auto& graph = context.graph;
  if (graph.step(observer).timeout || !graph.step(timer).timeout || !saga.settle_each_other(observer, timer)) return;
  context.add("QDR110", Severity::error, {observer, timer},
              graph.label(observer) + " does not stop " + graph.label(timer) + ", because an observer cancels no timer",
              "remove the settles between the two, and call step.cancel_timer in " + graph.step(observer).name, {},
              saga.saga().name);
}

void check_race(const Context& context, const SagaFlow& saga, Graph::Node winner, Graph::Node loser) {
  if (context.graph.step(loser).is_commanded) return;
  decision_that_leads_nowhere(context, saga, winner, loser,
                              is_needed(saga, loser) ? Severity::error : Severity::warning);
}

void check_compensations(const Context& context, const SagaFlow& saga) {
  for (const auto step : saga.steps_of(v1::COMPENSATABLE)) {
    const auto undo = compensation_of(context.graph, context.graph.step(step));
    if (undo >= 0 && context.graph.step(undo).null_safe) overtaking_compensation(context, saga, step, undo);
    compensation_beside_its_loop(context, saga, step);
  }
}

void check_commanded_steps(const Context& context, const SagaFlow& saga) {
  for (const auto step : saga.steps()) {
    if (!context.graph.step(step).is_commanded) continue;
    for (const auto rival : saga.steps())
      if (saga.settle_each_other(step, rival)) command_without_a_reply(context, saga, step, rival);
  }
}

bool leads_to_an_end(const SagaFlow& saga, Graph::Node step) {
  return std::ranges::any_of(saga.events(),
                             [&](Graph::Node event) { return saga.saga().is_end(event) && saga.reaches(step, event); });
}

/// The races of timers in which no pivot takes part.
void check_timers(const Context& context, const SagaFlow& saga) {
  const auto& graph = context.graph;
  for (const auto timer : saga.steps()) {
    if (!graph.step(timer).timeout || graph.step(timer).kind == v1::PIVOT) continue;
    for (const auto rival : saga.steps()) {
      if (rival == timer || graph.step(rival).kind == v1::PIVOT) continue;
      if (saga.settle_each_other(timer, rival) && leads_to_an_end(saga, rival)) check_race(context, saga, timer, rival);
    }
  }
}

void check_pivots(const Context& context, const SagaFlow& saga) {
  for (const auto pivot : saga.steps_of(v1::PIVOT))
    for (const auto rival : saga.steps()) {
      if (rival == pivot || !saga.settle_each_other(pivot, rival)) continue;
      check_race(context, saga, pivot, rival);
      check_race(context, saga, rival, pivot);
      rival_of_a_repeated_pivot(context, saga, pivot, rival);
      rivals_on_two_aggregates(context, saga, pivot, rival);
    }
}

}  // namespace

void check_enforcement(const Context& context) {
  compensation_of_another_saga(context);
  for (const auto& saga : context.sagas) {
    check_compensations(context, saga);
    check_commanded_steps(context, saga);
    check_timers(context, saga);
    check_pivots(context, saga);
    check_waiting_pivots(context, saga);
    for (const auto observer : saga.steps_of(v1::OBSERVER))
      for (const auto timer : saga.steps_of(v1::OBSERVER)) observer_of_a_reminder(context, saga, observer, timer);
  }
}

bool is_harmed_by_overtaking(const SagaFlow& saga, Graph::Node done, Graph::Node undo) {
  const std::vector<SagaFlow> no_other_sagas;
  std::vector<Finding> findings;
  overtaking_compensation({saga.graph(), no_other_sagas, findings}, saga, done, undo);
  return !findings.empty();
}

std::vector<Finding> unsound_designs(const contract::Model& model) {
  const Graph graph(model);
  const auto views = sagas(graph);
  std::vector<SagaFlow> flows;
  for (const auto& view : views)
    if (view.nodes.size() <= SagaFlow::largest) flows.emplace_back(graph, view);
  std::vector<Finding> findings;
  check_enforcement({graph, flows, findings});
  check_runaway_polls({graph, flows, findings});
  std::erase_if(findings, [](const Finding& finding) { return finding.severity != Severity::error; });
  return findings;
}

}  // namespace quadrille::checker
