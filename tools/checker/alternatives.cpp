#include "checker/saga_flow.hpp"
#include "contract/timers.hpp"

#include <algorithm>

namespace quadrille::checker {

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
  const auto size = saga_.nodes.size();
  alternatives_.assign(size, Bits(size));
  const auto separate = [&](const Bits& without_one, const Bits& without_others) {
    Bits need_others(size);
    for (std::size_t i = 0; i < size; ++i)
      if (!without_others.test(i) && without_one.test(i)) need_others.set(i);
    for (std::size_t i = 0; i < size; ++i)
      if (!without_one.test(i) && without_others.test(i)) alternatives_[i].merge(need_others);
  };
  for (const auto node : steps_) {
    const auto& step = graph_.step(node);
    const auto repeats = [&](Graph::Node follower) { return reaches(follower, node); };
    const auto is_rival = [&](Graph::Node other) {
      return other >= 0 && other != node && graph_.is_step(other) && graph_.step(other).is_rival_of(step);
    };
    // A timer that limits the wait of its arming step competes only with the results of that step.
    const auto is_limited = [&](Graph::Node other) {
      return is_rival(other) && step.timeout && step.timeout->armed_by == graph_.step(other).name &&
             !graph_.step(other).pending.empty();
    };
    if (std::ranges::none_of(graph_.next(node), repeats))
      separate(possible([&](auto, auto to) { return to == node; }), possible([&](Graph::Node from, Graph::Node to) {
                 if (is_limited(from)) return !graph_.is_step(to) && graph_.step(from).is_result(graph_.event(to).name);
                 return is_rival(to) && !is_limited(to);
               }));
    for (const auto& group : step.outcomes)
      for (const auto& name : group.events) {
        const auto chosen = graph_.event_node(name);
        if (group.events.size() < 2 || repeats(chosen)) continue;
        const auto is_other = [&](Graph::Node to) {
          return to != chosen && !graph_.is_step(to) && !repeats(to) &&
                 std::ranges::count(group.events, graph_.event(to).name) > 0;
        };
        const auto without_chosen = possible([&](auto from, auto to) { return from == node && to == chosen; });
        separate(without_chosen, possible([&](auto from, auto to) { return from == node && is_other(to); }));
        // An event may follow from another alternative and from a rival, like the failure of a callback and its timer.
        const auto loses = [&](Graph::Node from, Graph::Node to) {
          return is_rival(from) && !reaches(from, node) && !reaches(chosen, from) && wins_with(graph_, from, to);
        };
        if (wins_with(graph_, node, chosen) && std::ranges::any_of(steps_, is_rival))
          separate(without_chosen,
                   possible([&](auto from, auto to) { return (from == node && is_other(to)) || loses(from, to); }));
      }
  }
}

}  // namespace quadrille::checker
