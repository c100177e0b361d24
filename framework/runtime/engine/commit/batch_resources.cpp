#include "runtime/engine/commit/batch_resources.hpp"

#include <algorithm>

namespace quadrille::runtime {

std::optional<std::int64_t> KnownBalances::find(const std::string& resource) const {
  const std::scoped_lock lock(mutex_);
  const auto* free = free_.find(resource);
  return free == nullptr ? std::nullopt : std::optional(*free);
}

void KnownBalances::put(const std::map<std::string, std::int64_t>& balances) {
  const std::scoped_lock lock(mutex_);
  for (const auto& [resource, free] : balances) free_.put(resource, free);
}

void KnownBalances::distrust(const std::vector<std::string>& resources) {
  const std::scoped_lock lock(mutex_);
  for (const auto& resource : resources) static_cast<void>(free_.take(resource));
  distrusted_.insert(resources.begin(), resources.end());
}

std::vector<std::string> KnownBalances::take_distrusted() {
  const std::scoped_lock lock(mutex_);
  const auto taken = std::exchange(distrusted_, {});
  return {taken.begin(), taken.end()};
}

std::int64_t BatchResources::apply(const ResourceUse& use) {
  using enum ResourceUse::Kind;
  if (use.kind == add) {  // returns whether the balance has changed
    const bool would_overdraw = use.amount < 0 && !is_free(use.resource, -use.amount);
    if (would_overdraw) return 0;
    auto& change = settlement_.resources[use.resource];
    change.writes = true;
    change.total += use.amount;
    return 1;
  }
  const auto held = held_by(use);
  if (use.kind == place) {  // a holder has at most one hold on a resource
    if (held > 0 || !is_free(use.resource, use.amount)) return held;
    set_hold(use, use.amount);
    return ResourceUse::placed;
  }
  // Both other kinds end the hold and return its amount. Settling it also takes that amount away.
  if (held <= 0) return held;
  set_hold(use, 0);
  if (use.kind == settle) settlement_.resources[use.resource].total -= held;
  return held;
}

bool BatchResources::is_free(const std::string& resource, std::int64_t amount) {
  if (!bases_.contains(resource))
    if (const auto free = known_.find(resource)) bases_[resource] = {*free, false};
  auto& change = settlement_.resources[resource];
  const auto needed = amount - (change.total - change.held);  // of the balance before the first use
  // A remembered balance may allow a use, which the commit checks, but only one that was just read may refuse it.
  const auto base = bases_.find(resource);
  const bool must_read = base == bases_.end() || (base->second.free < needed && !base->second.is_fresh);
  if (must_read) note_read(read_(std::span(&resource, 1), {}));
  const auto free = bases_.at(resource).free;
  if (free < change.lowest || free > change.highest) throw StaleBalance();
  if (free >= needed)
    change.lowest = std::max(change.lowest, needed);
  else
    change.highest = std::min(change.highest, needed - 1);
  return free >= needed;
}

void BatchResources::note_read(const Quantities::Balances& balances) {
  for (const auto& [resource, free] : balances.free) bases_[resource] = {free, true};
  known_.put(balances.free);
}

std::int64_t BatchResources::held_by(const ResourceUse& use) {
  if (!read_holders_.contains(use.holder)) {
    auto holders = std::exchange(holders_, {});
    holders.push_back(use.holder);
    for (const auto& held : read_({}, holders).holds) holds_[{held.resource, held.holder}] = held.amount;
    read_holders_.insert(holders.begin(), holders.end());
  }
  return holds_[{use.resource, use.holder}];
}

void BatchResources::set_hold(const ResourceUse& use, std::int64_t amount) {
  const std::pair name(use.resource, use.holder);
  const auto before = std::exchange(holds_[name], amount);
  auto& hold = settlement_.holds.try_emplace(name, Quantities::Settlement::HoldChange{.before = before}).first->second;
  hold.after = amount;
  hold.expires_at = use.expires_at;
  auto& change = settlement_.resources[use.resource];
  change.writes = true;
  change.held += amount - before;
}

std::optional<std::int64_t> BatchResources::available(const std::string& resource) const {
  const auto base = bases_.find(resource);
  if (base == bases_.end()) return std::nullopt;
  const auto free = std::min(base->second.free, INT64_MAX / 2);
  const auto change = settlement_.resources.find(resource);
  return change == settlement_.resources.end() ? free : free + change->second.total - change->second.held;
}

void BatchResources::committed() {
  std::map<std::string, std::int64_t> balances;
  for (const auto& [resource, base] : bases_) balances[resource] = available(resource).value_or(0);
  known_.put(balances);
}

void BatchResources::was_stale() {
  for (const auto& [resource, change] : settlement_.resources) known_.distrust({resource});
}

}  // namespace quadrille::runtime
