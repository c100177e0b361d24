#include "contract/items.hpp"
#include "history/graph.hpp"

#include <algorithm>

namespace quadrille::history {

void Graph::trace_fan_outs() {
  if (std::ranges::all_of(steps_, [](const auto* one) { return one->fan_out().empty(); })) return;
  constexpr std::size_t max_ways = 64;  // bounds the work on tangled contracts
  std::vector<std::pair<Node, FanOuts>> open;
  for (Node node = 0; node < size(); ++node)
    if (before(node).empty()) open.emplace_back(node, FanOuts());
  while (!open.empty()) {
    auto [node, around] = std::move(open.back());
    open.pop_back();
    if (is_step(node) && !step(node).gathers.empty() && !around.empty()) around.pop_back();
    auto& ways = fan_outs_[node];
    if (ways.size() == max_ways || !ways.insert(around).second || around.size() > max_fan_outs) continue;
    const bool fans_out = is_step(node) && !step(node).fan_out().empty();
    for (const auto follower : next(node)) {
      auto& inner = open.emplace_back(follower, around).second;
      if (fans_out && !is_step(follower))
        inner.emplace_back(node, contract::is_item_of(step(node), event(follower).name));
    }
  }
}

const std::set<Graph::FanOuts>& Graph::fan_outs(Node node) const {
  static const std::set<FanOuts> outside{FanOuts()};
  const auto found = fan_outs_.find(node);
  return found == fan_outs_.end() ? outside : found->second;
}

bool Graph::is_per_item(Node node) const {
  return std::ranges::any_of(fan_outs(node), [](const FanOuts& around) {
    return std::ranges::any_of(around, [](const auto& one) { return one.second; });
  });
}

}  // namespace quadrille::history
