#include "graph/loops.hpp"

#include <algorithm>
#include <set>
#include <span>

namespace quadrille::graph {
namespace {

using checker::Graph;

checker::NodeSet follows(const Graph& graph, const checker::SagaView& saga, const std::vector<Graph::Node>& steps) {
  return graph.reach(steps, [&](Graph::Node node) { return !saga.nodes.contains(node); });
}

/// Of the steps that have spoken, those that hear what a beat says, or could have said instead, and lead to it.
std::vector<Graph::Node> heard_again(const Graph& graph, const checker::SagaView& saga, const Beat& beat,
                                     const std::set<Graph::Node>& spoken) {
  auto events = beat.otherwise;
  events.push_back(beat.event);
  std::vector<Graph::Node> steps;
  for (const auto event : events) {
    if (saga.is_end(event)) continue;
    for (const auto step : graph.next(event))
      if (spoken.contains(step) && follows(graph, saga, {step}).contains(beat.from)) steps.push_back(step);
  }
  return steps;
}

}  // namespace

bool is_bounded(const contract::Step& step) { return step.bound && step.bound->max > 0; }

void mark_loops(const Graph& graph, const checker::SagaView& saga, std::vector<Beat>& beats) {
  const auto counts_rounds = [&](const Beat& beat) { return beat.from >= 0 && is_bounded(graph.step(beat.from)); };
  if (std::ranges::none_of(beats, counts_rounds)) return;  // most sagas, and a large one has many scenarios
  std::set<Graph::Node> spoken;
  for (std::size_t last = 0; last < beats.size(); ++last) {
    spoken.insert(beats[last].from);
    if (beats[last].kind != Beat::Kind::message) continue;
    auto again = heard_again(graph, saga, beats[last], spoken);
    if (again.empty()) continue;
    const std::span<Beat> told(beats.data(), last + 1);
    auto round =
        told.subspan(static_cast<std::size_t>(std::ranges::find_first_of(told, again, {}, &Beat::from) - told.begin()));
    const auto counts = std::ranges::find_if(round, counts_rounds);
    if (counts == round.end()) continue;
    // What goes on beside the loop is not repeated, and loops do not overlap: there the last word stands for all.
    const auto repeated = follows(graph, saga, again);
    if (!std::ranges::all_of(round, [&](const Beat& beat) {
          return repeated.contains(beat.from) && beat.loop.empty() && !beat.ends_loop;
        }))
      round = round.last(1);
    round.front().loop = "up to " + std::to_string(graph.step(counts->from).bound->max) + " times";
    round.back().ends_loop = true;
    round.back().again = std::move(again);
  }
}

}  // namespace quadrille::graph
