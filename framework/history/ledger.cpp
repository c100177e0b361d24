#include "history/ledger.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace quadrille::history {
namespace {

bool proves(const Graph& graph, const Happening& happening, Graph::Node compensation) {
  if (happening.event >= 0 && graph.step(compensation).leaves_open(graph.event(happening.event))) return false;
  if (happening.step >= 0 || happening.event < 0) return happening.step == compensation;
  return std::ranges::count(graph.next(compensation), happening.event) > 0;
}

bool is_same_run(const Happening& one, const Happening& other) {
  return one.step == other.step && one.cause >= 0 && one.cause == other.cause && one.stream == other.stream;
}

}  // namespace

std::vector<Debt> compensation_ledger(const Graph& graph, const Instance& instance) {
  const auto& happened = instance.happened;
  std::vector<Debt> debts;
  std::map<Graph::Node, std::vector<std::size_t>> proofs;
  for (std::size_t i = 0; i < happened.size(); ++i) {
    if (happened[i].step < 0 || happened[i].is_copy || graph.event(happened[i].event).failure) continue;
    const auto& step = graph.step(happened[i].step);
    const auto compensation = compensation_of(graph, step);
    if (compensation < 0 || !step.is_result(graph.event(happened[i].event).name)) continue;
    debts.push_back({i, compensation, std::nullopt});
    const auto [entry, is_new] = proofs.try_emplace(compensation);
    for (std::size_t k = 0; is_new && k < happened.size(); ++k)
      if (proves(graph, happened[k], compensation) &&
          (entry->second.empty() || !is_same_run(happened[entry->second.back()], happened[k])))
        entry->second.push_back(k);
  }
  std::set<std::pair<Graph::Node, std::size_t>> used;  // by the step that was undone
  // A proof on the same aggregate comes first, so that a run on another one cannot take it.
  for (const bool same_aggregate : {true, false})
    for (std::size_t i = 0; i < debts.size(); ++i) {
      auto& debt = debts[i];
      const auto& done = happened[debt.done];
      if (!debt.undone && i > 0 && is_same_run(happened[debts[i - 1].done], done)) debt.undone = debts[i - 1].undone;
      if (debt.undone) continue;
      const bool per_item = graph.is_per_item(debt.compensation);
      const bool undoes_items = !graph.step(done.step).fan_out().empty() || (graph.is_per_item(done.step) && !per_item);
      const auto& candidates = proofs.at(debt.compensation);
      const auto proof = std::ranges::find_if(candidates, [&](std::size_t place) {
        const bool is_free = undoes_items || !used.contains({done.step, place});
        if (!same_aggregate) return is_free;
        return place > debt.done && happened[place].stream == done.stream && (is_free || !per_item);
      });
      if (proof == candidates.end()) continue;
      debt.undone = *proof;
      used.emplace(done.step, *proof);
    }
  return debts;
}

std::vector<Debt> late_successes(const Graph& graph, const Instance& instance) {
  const auto& happened = instance.happened;
  std::vector<Debt> debts;
  for (std::size_t i = 0; i < happened.size(); ++i) {
    if (happened[i].step < 0 || happened[i].is_copy) continue;
    const auto& step = graph.step(happened[i].step);
    if (step.late == graph.event(happened[i].event).name)
      debts.push_back({i, graph.step_of(step.service, step.undone_by), std::nullopt});
    for (auto& debt : debts)
      if (debt.compensation == happened[i].step && std::cmp_equal(debt.done, happened[i].cause)) debt.undone = i;
  }
  return debts;
}

}  // namespace quadrille::history
