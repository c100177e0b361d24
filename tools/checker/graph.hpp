#pragma once

#include "checker/finding.hpp"
#include "history/graph.hpp"

#include <vector>

namespace quadrille::checker {

using history::compensation_of;
using history::Graph;
using history::NodeSet;
using history::sagas;
using history::SagaView;

/// A path as the witness of a finding.
[[nodiscard]] std::vector<Station> stations(const Graph& graph, const std::vector<Graph::Node>& way);

/// What one node leads to at the same time, each entry one choice: the consumers of an event; the groups of an outcome
/// and the timers its step arms. (Members of one `oneof` exclude each other.)
[[nodiscard]] std::vector<std::vector<Graph::Node>> simultaneous(const Graph& graph, Graph::Node node);

/// The timers that run after the step has emitted this event.
[[nodiscard]] std::vector<Graph::Node> timers_after(const Graph& graph, Graph::Node step, Graph::Node event);

/// A timer carries the saga forward from this event: the event records a delay.
[[nodiscard]] bool begins_a_delay(const Graph& graph, Graph::Node event);

[[nodiscard]] bool has_role(const contract::EventType& event, v1::SagaRole::Role role);
/// It ends some saga, in whatever way.
[[nodiscard]] bool ends_a_saga(const contract::EventType& event);
/// The step emits an event that says no.
[[nodiscard]] bool can_fail(const Graph& graph, Graph::Node step);
/// The step changes something besides recording its events.
[[nodiscard]] bool has_effect(const contract::Step& step);

}  // namespace quadrille::checker
