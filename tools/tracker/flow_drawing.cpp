#include "tracker/flow_drawing.hpp"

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

void mark_incident(graph::Node& node, const Standing& standing) {
  if (is_over(standing.state)) return;
  if (std::ranges::count(standing.waiting, node.id, &WaitedStep::step) > 0) node.state = node.subtitle = "waiting";
  for (const auto& reason : standing.stuck) {
    if (reason.step != node.id) continue;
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

void mark_traffic(graph::Drawing& drawing, const Choreography& choreography, const PassedByKind& passed,
                  const std::map<std::string, StepLoad>& loads, TimePoint now) {
  for (auto& node : drawing.nodes) {
    const auto load = loads.contains(node.id) ? loads.at(node.id) : StepLoad();
    const auto waiting = std::to_string(load.waiting) + " waiting";
    if (load.stuck > 0) {
      node.state = "stuck";
      node.subtitle = std::to_string(load.stuck) + " STUCK" + (load.waiting > 0 ? ", " + waiting : "");
    } else if (load.waiting > 0) {
      node.state = "waiting";
      node.subtitle = waiting + " for " + rounded_age(load.oldest, now);
    }
  }
  auto counts = counts_by_step(choreography, passed);
  for (auto& edge : drawing.edges) {
    if (edge.line == graph::Line::timer || edge.labels.empty()) continue;
    const auto& events = counts[{edge.from, edge.labels.front()}];
    edge.labels.push_back(std::to_string(events.count) +
                          (events.count == 0 ? "" : " (" + rounded_age(events.latest, now) + " ago)"));
  }
}

void mark_path(graph::Drawing& drawing, const Choreography& choreography, const Trail& trail, TimePoint now) {
  PassedByKind passed;
  for (const auto& recorded : trail.events()) passed[traffic_key(trail, recorded.event)].add({1, {}});
  const auto emitted = counts_by_step(choreography, passed);
  std::set<std::string> visited;
  std::set<std::string> reached;
  for (const auto& entry : emitted) visited.insert(entry.first.first);
  for (auto& edge : drawing.edges) {
    const bool taken = edge.line == graph::Line::timer
                           ? visited.contains(edge.to)
                           : !edge.labels.empty() && emitted.contains({edge.from, edge.labels.front()});
    edge.state = taken ? "visited" : "unvisited";
    if (taken) reached.insert(edge.to);
  }
  const auto standings = judge(trail, &choreography, now);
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
}

}  // namespace quadrille::tracker
