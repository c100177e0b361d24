#include "history/order.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <unordered_set>

namespace quadrille::history {

std::vector<std::size_t> topological_order(const std::vector<std::set<std::size_t>>& before) {
  std::vector<std::vector<std::size_t>> after(before.size());
  std::vector<std::size_t> missing(before.size());
  std::set<std::size_t> ready;
  for (std::size_t i = 0; i < before.size(); ++i) {
    for (const auto earlier : before[i]) after[earlier].push_back(i);
    missing[i] = before[i].size();
    if (missing[i] == 0) ready.insert(i);
  }
  std::vector<std::size_t> order;
  std::vector<bool> placed(before.size());
  for (std::size_t rest = 0; order.size() < before.size();) {
    while (ready.empty() && placed[rest]) ++rest;
    const auto next = ready.empty() ? rest : *ready.begin();
    ready.erase(next);
    placed[next] = true;
    order.push_back(next);
    for (const auto later : after[next])
      if (--missing[later] == 0 && !placed[later]) ready.insert(later);
  }
  return order;
}

std::vector<Event> causal_order(std::vector<Event> events) {
  std::unordered_set<std::string> seen;
  std::erase_if(events, [&](const Event& event) { return !seen.insert(event.id).second; });
  std::ranges::stable_sort(events, {}, [](const Event& event) {
    return std::tie(event.recorded_at, event.hops, event.stream, event.version);
  });
  std::unordered_map<std::string_view, std::size_t> by_id;
  std::map<StreamName, std::map<std::uint64_t, std::size_t>> by_version;
  for (std::size_t i = 0; i < events.size(); ++i) {
    by_id[events[i].id] = i;
    by_version[events[i].stream][events[i].version] = i;
  }
  std::vector<std::set<std::size_t>> before(events.size());
  for (std::size_t i = 0; i < events.size(); ++i) {
    if (const auto cause = by_id.find(events[i].causation_id); cause != by_id.end()) before[i].insert(cause->second);
    const auto& versions = by_version.at(events[i].stream);
    if (const auto own = versions.find(events[i].version); own != versions.begin())
      before[i].insert(std::prev(own)->second);
  }
  std::vector<Event> ordered;
  ordered.reserve(events.size());
  for (const auto i : topological_order(before)) ordered.push_back(std::move(events[i]));
  return ordered;
}

}  // namespace quadrille::history
