#include "checker/saga_flow.hpp"
#include "contract/timers.hpp"

#include <algorithm>

namespace quadrille::checker {
namespace {

/// `other` may be an event, or the -1 from which an edge leads to a root of the saga.
bool is_rival_node(const Graph& graph, Graph::Node other, Graph::Node step) {
  if (other < 0 || other == step || !graph.is_step(other)) return false;
  return graph.step(other).is_rival_of(graph.step(step));
}

}  // namespace

bool wins_with(const Graph& graph, Graph::Node step, Graph::Node event) {
  return !graph.is_step(event) && graph.step(step).kind != v1::OBSERVER &&
         !graph.step(step).leaves_open(graph.event(event)) &&
         !contract::keeps_waiting(graph.model(), graph.step(step), graph.event(event));
}

Bits SagaFlow::possible(const std::function<bool(Graph::Node, Graph::Node)>& cut) const {
  const auto& nodes = saga_.nodes;
  Bits reached(nodes.size());
  const auto is_ready = [&](Graph::Node node) {
    if (!graph_.is_step(node) || graph_.step(node).start != contract::Start::all_of) return true;
    return std::ranges::all_of(graph_.before(node), [&](Graph::Node event) {
      return outside(event) || reached.test(nodes.place(event)) ||
             std::ranges::count(graph_.step(node).gathers, graph_.event(event).name) > 0;
    });
  };
  std::vector<Graph::Node> open;
  for (const auto root : saga_.roots)
    if (!cut(-1, root) &&
        (graph_.is_step(root) || std::ranges::all_of(graph_.before(root), [&](auto step) { return outside(step); })))
      open.push_back(root);
  while (!open.empty()) {
    const auto node = open.back();
    open.pop_back();
    if (outside(node) || reached.test(nodes.place(node))) continue;
    reached.set(nodes.place(node));
    if (saga_.is_end(node)) continue;
    for (const auto follower : graph_.next(node))
      if (!cut(node, follower) && is_ready(follower)) open.push_back(follower);
  }
  return reached;
}

bool SagaFlow::depends_on(Graph::Node node, Graph::Node earlier) const {
  return reaches(earlier, node) &&
         !possible([&](Graph::Node, Graph::Node to) { return to == earlier; }).test(saga_.nodes.place(node));
}

Bits SagaFlow::merged_after(const std::vector<Graph::Node>& split, const std::vector<Bits>& branches) const {
  const auto& nodes = saga_.nodes;
  Bits merged(nodes.size());
  for (const auto join : steps_) {
    if (graph_.step(join).start != contract::Start::all_of || graph_.conducts(join) ||
        std::ranges::count_if(branches, [&](const Bits& branch) { return branch.test(nodes.place(join)); }) < 2)
      continue;
    const auto bypassing = graph_.reach(split, [&](Graph::Node node) { return node == join || outside(node); });
    Bits after(nodes.size());
    for (const auto node : nodes)
      if (reaches(join, node) && !bypassing.contains(node)) after.set(nodes.place(node));
    // The first join counts; the ones after it merge later splits.
    if (!merged.test(nodes.place(join))) merged = after;
  }
  return merged;
}

bool SagaFlow::alternatives(Graph::Node one, Graph::Node other) const {
  if (alternatives_.empty() || outside(one) || outside(other) || one == other) return false;
  const auto a = saga_.nodes.place(one);
  const auto b = saga_.nodes.place(other);
  return alternatives_[a].test(b) || alternatives_[b].test(a);
}

void SagaFlow::find_alternatives() {
  // Without joins and rivals, parallel branches never merge into one again, so find_parallel() is exact enough.
  if (std::ranges::none_of(steps_, [&](auto node) {
        return !graph_.conducts(node) &&
               (graph_.step(node).start == contract::Start::all_of || !graph_.step(node).settles.empty());
      }))
    return;
  alternatives_.assign(saga_.nodes.size(), Bits(saga_.nodes.size()));
  for (const auto step : steps_) {
    separate_from_rivals(step);
    for (const auto& group : graph_.step(step).outcomes)
      for (const auto& name : group.events) separate_result(step, group, graph_.event_node(name));
  }
}

void SagaFlow::separate(const Bits& without_one, const Bits& without_others) {
  const auto size = saga_.nodes.size();
  Bits need_others(size);
  for (std::size_t i = 0; i < size; ++i)
    if (!without_others.test(i) && without_one.test(i)) need_others.set(i);
  for (std::size_t i = 0; i < size; ++i) {
    const bool needs_one = !without_one.test(i) && without_others.test(i);
    if (needs_one) alternatives_[i].merge(need_others);
  }
}

void SagaFlow::separate_from_rivals(Graph::Node node) {
  // In a loop, the step can win one round and lose the next.
  if (std::ranges::any_of(graph_.next(node), [&](Graph::Node follower) { return reaches(follower, node); })) return;
  const auto& timeout = graph_.step(node).timeout;
  // A timer that limits the wait of its arming step competes only with the results of that step.
  const auto is_limited = [&](Graph::Node other) {
    if (!timeout || !is_rival_node(graph_, other, node)) return false;
    return timeout->armed_by == graph_.step(other).name && !graph_.step(other).pending.empty();
  };
  const auto without_step = possible([&](Graph::Node, Graph::Node to) { return to == node; });
  const auto without_rivals = possible([&](Graph::Node from, Graph::Node to) {
    if (is_limited(from)) return !graph_.is_step(to) && graph_.step(from).is_result(graph_.event(to).name);
    return is_rival_node(graph_, to, node) && !is_limited(to);
  });
  separate(without_step, without_rivals);
}

void SagaFlow::separate_result(Graph::Node node, const contract::OutcomeGroup& group, Graph::Node chosen) {
  // A result that leads back to its step excludes nothing, because the next round can have another one.
  const auto repeats = [&](Graph::Node event) { return reaches(event, node); };
  if (group.events.size() < 2 || repeats(chosen)) return;
  const auto is_other_result = [&](Graph::Node from, Graph::Node to) {
    if (from != node || to == chosen || graph_.is_step(to)) return false;
    return !repeats(to) && std::ranges::count(group.events, graph_.event(to).name) > 0;
  };
  const auto without_chosen = possible([&](Graph::Node from, Graph::Node to) { return from == node && to == chosen; });
  separate(without_chosen, possible(is_other_result));

  // An event may follow from another alternative and from a rival, like the failure of a callback and its timer.
  const auto is_rival = [&](Graph::Node other) { return is_rival_node(graph_, other, node); };
  if (!wins_with(graph_, node, chosen) || std::ranges::none_of(steps_, is_rival)) return;
  const auto is_win_of_rival = [&](Graph::Node from, Graph::Node to) {
    if (!is_rival(from)) return false;
    const bool races = !reaches(from, node) && !reaches(chosen, from);
    return races && wins_with(graph_, from, to);
  };
  separate(without_chosen, possible([&](Graph::Node from, Graph::Node to) {
             return is_other_result(from, to) || is_win_of_rival(from, to);
           }));
}

}  // namespace quadrille::checker
