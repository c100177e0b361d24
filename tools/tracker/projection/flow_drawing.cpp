#include "tracker/projection/flow_drawing.hpp"

#include "graph/declared_flow.hpp"
#include "graph/folding.hpp"

#include <algorithm>
#include <set>

namespace quadrille::tracker {
namespace {

/// 45 s, 12 min, 7 h or 3 d.
std::string rounded_age(TimePoint since, TimePoint now) {
  using namespace std::chrono_literals;
  const auto age = now - std::min(since, now);
  if (age >= 48h) return std::to_string(age / 24h) + " d";
  if (age >= 100min) return std::to_string(age / 1h) + " h";
  if (age >= 100s) return std::to_string(age / 1min) + " min";
  return std::to_string(age / 1s) + " s";
}

/// Regroups counts by step and short event name. Drops a count that could belong to several steps.
PassedByKind counts_by_step(const Choreography& choreography, const PassedByKind& passed) {
  const auto& flow = choreography.graph;
  const auto& declared = choreography.declared;
  PassedByKind result;
  for (const auto& [key, amount] : passed) {
    const auto& [participant, types] = key;
    const auto space = types.find(' ');  // release 0.1.0 stored no cause
    const auto event = declared.event_of(types.substr(0, space));
    if (event < 0) continue;
    auto step = space == std::string::npos
                    ? -1
                    : declared.step_between(participant, declared.event_of(types.substr(space + 1)), event);
    if (flow.before(event).size() == 1) step = flow.before(event).front();
    if (step >= 0) result[{flow.label(step), flow.label(event)}].add(amount);
  }
  return result;
}

Passed passed_along(const Graph& flow, const graph::Edge& edge, const PassedByKind& counts) {
  Passed sum;
  for (const auto& [step, event] : graph::emissions(flow, edge))
    if (const auto found = counts.find({flow.label(step), flow.label(event)}); found != counts.end())
      sum.add(found->second);
  return sum;
}

/// The ids of the steps and ends to which no recorded event leads. A reply alone does not lead to the next step of an
/// orchestrated saga: that takes a command.
std::set<std::string> not_triggered(const Choreography& choreography, const checker::SagaView& saga,
                                    const Trail& trail) {
  const auto& flow = choreography.graph;
  std::set<std::string> ids{"COMPLETED", "CANCELLED"};
  for (const auto step : graph::in_flow_order(flow, saga)) ids.insert(flow.label(step));
  for (const auto& recorded : trail.events()) {
    const auto event = choreography.declared.event_of(recorded.event.type);
    if (event < 0) continue;
    for (const auto step : flow.next(event)) ids.erase(flow.label(step));
    if (std::ranges::count(saga.done, event) > 0) ids.erase("COMPLETED");
    if (std::ranges::count(saga.undone, event) > 0) ids.erase("CANCELLED");
  }
  return ids;
}

/// A timeout of an orchestrated saga has no step of its own in the picture. It shows in that the saga went back from a
/// commanded step without a failure.
bool timed_out(const graph::Drawing& drawing, const graph::Edge& timeout, const std::set<std::string>& untriggered) {
  return !untriggered.contains(timeout.from) && !untriggered.contains(timeout.to) &&
         std::ranges::none_of(drawing.edges, [&](const graph::Edge& edge) {
           return edge.state == "visited" && edge.line != graph::Line::timer &&
                  (edge.line == graph::Line::failure || edge.from == timeout.from);
         });
}

bool stands_for(const graph::Node& node, const std::string& step) {
  return node.id == step || std::ranges::count(node.folded, step) > 0;
}

void mark_incident(graph::Node& node, const Standing& standing) {
  if (is_over(standing.state)) return;
  for (const auto& waited : standing.waiting)
    if (stands_for(node, waited.step)) node.state = node.subtitle = "waiting";
  for (const auto& reason : standing.stuck) {
    if (!stands_for(node, reason.step)) continue;
    node.state = "stuck";
    node.subtitle = "STUCK: " + reason.error;
  }
}

}  // namespace

PassedByKind::key_type traffic_key(const Trail& trail, const Event& event) {
  const auto cause =
      std::ranges::find_if(trail.events(), [&](const Recorded& one) { return one.event.id == event.causation_id; });
  return {event.source, event.type + " " + (cause == trail.events().end() ? "" : cause->event.type)};
}

graph::Drawing draw_traffic(const Choreography& choreography, const checker::SagaView& saga, const PassedByKind& passed,
                            const std::map<std::string, StepLoad>& loads, TimePoint now) {
  auto drawing = graph::folded(choreography.graph, saga, graph::draw_declared_flow(choreography.graph, saga));
  for (const auto& [step, load] : loads)
    if (load.stuck > 0 || load.waiting > 0) graph::add_orchestrator_step(choreography.graph, saga, step, drawing);
  for (auto& node : drawing.nodes) {
    StepLoad load{.oldest = now};
    for (const auto& [step, own] : loads)
      if (stands_for(node, step))
        load = {load.waiting + own.waiting, load.stuck + own.stuck, std::min(load.oldest, own.oldest)};
    const auto waiting = std::to_string(load.waiting) + " waiting";
    if (load.stuck > 0) {
      node.state = "stuck";
      node.subtitle = std::to_string(load.stuck) + " STUCK" + (load.waiting > 0 ? ", " + waiting : "");
    } else if (load.waiting > 0) {
      node.state = "waiting";
      node.subtitle = waiting + " for " + rounded_age(load.oldest, now);
    }
  }
  const auto counts = counts_by_step(choreography, passed);
  for (auto& edge : drawing.edges) {
    if (edge.events.empty()) continue;
    const auto events = passed_along(choreography.graph, edge, counts);
    edge.labels.push_back(std::to_string(events.count) +
                          (events.count == 0 ? "" : " (" + rounded_age(events.latest, now) + " ago)"));
  }
  return drawing;
}

graph::Drawing draw_path(const Choreography& choreography, const checker::SagaView& saga, const Trail& trail,
                         TimePoint now) {
  const auto& flow = choreography.graph;
  auto drawing = graph::folded(flow, saga, graph::draw_declared_flow(flow, saga));
  PassedByKind passed;
  for (const auto& recorded : trail.events()) passed[traffic_key(trail, recorded.event)].add({1, {}});
  const auto emitted = counts_by_step(choreography, passed);
  std::set<std::string> visited;
  std::set<std::string> reached;
  for (const auto& entry : emitted) visited.insert(entry.first.first);
  for (const auto& node : drawing.nodes)
    if (std::ranges::find_first_of(node.folded, visited) != node.folded.end()) visited.insert(node.id);
  const auto untriggered = not_triggered(choreography, saga, trail);
  const auto mark = [&](graph::Edge& edge, bool taken) {
    edge.state = taken ? "visited" : "unvisited";
    if (taken) reached.insert(edge.to);
  };
  for (auto& edge : drawing.edges)
    mark(edge, edge.events.empty() ? edge.line != graph::Line::timer && visited.contains(edge.from)
                                   : passed_along(flow, edge, emitted).count > 0 && !untriggered.contains(edge.to));
  const bool orchestrated =
      std::ranges::any_of(saga.roots, [&](auto node) { return flow.is_step(node) && flow.conducts(node); });
  for (auto& edge : drawing.edges)
    if (edge.line == graph::Line::timer && edge.events.empty())
      mark(edge, orchestrated ? timed_out(drawing, edge, untriggered) : visited.contains(edge.to));
  const auto standings = judge(trail, &choreography, now);
  for (const auto& standing : standings) {
    if (is_over(standing.state)) continue;
    for (const auto& waited : standing.waiting) graph::add_orchestrator_step(flow, saga, waited.step, drawing);
    for (const auto& reason : standing.stuck) graph::add_orchestrator_step(flow, saga, reason.step, drawing);
  }
  for (auto& node : drawing.nodes) {
    // A trigger does not show that its step ran: the message may be blocked, or a join incomplete.
    if (reached.contains(node.id) && !visited.contains(node.id)) {
      if (node.kind == graph::Kind::done || node.kind == graph::Kind::undone || node.kind == graph::Kind::outside)
        visited.insert(node.id);
      else
        node.subtitle = "no event recorded";
    }
    node.state = visited.contains(node.id) ? "visited" : "unvisited";
    for (const auto& standing : standings) mark_incident(node, standing);
  }
  return drawing;
}

}  // namespace quadrille::tracker
