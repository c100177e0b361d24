#include "runtime/engine/batch_resources.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

constexpr std::int64_t largest_decided_amount = std::int64_t{1} << 58;

bool allows(const Quantities::Settlement::Change& change, std::int64_t free) {
  return change.lowest <= free && free <= change.highest;
}

}  // namespace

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

bool BatchResources::add(std::string_view resource, std::int64_t delta) {
  if (!decides(resource, delta)) return direct().add(resource, delta);
  if (delta < 0 && !is_free(resource, -delta)) return false;
  auto& change = change_of(resource);
  change.writes = true;
  change.total += delta;
  return true;
}

Quantities::Placed BatchResources::place(std::string_view resource, std::string_view holder, std::int64_t amount,
                                         TimePoint expires_at) {
  if (!decides(resource, amount)) return direct().place(resource, holder, amount, expires_at);
  if (const auto existing = held_by(resource, holder); existing > 0) return {false, existing};
  if (!is_free(resource, amount)) return {};
  set_hold(resource, holder, amount, expires_at);
  return {true, 0};
}

std::int64_t BatchResources::release(std::string_view resource, std::string_view holder) {
  const auto amount = is_written_ ? 0 : held_by(resource, holder);
  if (!decides(resource, amount)) return direct().release(resource, holder);
  if (amount > 0) set_hold(resource, holder, 0, {});
  return amount;
}

std::int64_t BatchResources::settle(std::string_view resource, std::string_view holder) {
  const auto amount = is_written_ ? 0 : held_by(resource, holder);
  if (!decides(resource, amount)) return direct().settle(resource, holder);
  if (amount == 0) return 0;
  set_hold(resource, holder, 0, {});
  change_of(resource).total -= amount;
  return amount;
}

bool BatchResources::decides(std::string_view resource, std::int64_t amount) {
  const auto is_small = [](std::int64_t sum) { return -largest_decided_amount < sum && sum < largest_decided_amount; };
  used_.emplace(resource);
  if (is_written_ || !is_small(amount)) return false;
  if (!std::exchange(has_begun_, true)) read_bases(known_.take_distrusted(), true);
  const auto change = settlement_.resources.find(resource);
  return change == settlement_.resources.end() || (is_small(change->second.total) && is_small(change->second.held));
}

Quantities::Settlement::Change& BatchResources::change_of(std::string_view resource) {
  return settlement_.resources[std::string(resource)];
}

bool BatchResources::is_free(std::string_view resource, std::int64_t amount) {
  const std::string name(resource);
  if (!bases_.contains(name)) {
    if (const auto free = known_.find(name))
      bases_[name] = {*free, false};
    else
      read_bases(std::span(&name, 1), false);
  }
  auto& change = change_of(resource);
  const auto needed = amount - (change.total - change.held);  // of the balance before the batch
  const auto& base = bases_.at(name);
  if (base.free < needed && !base.is_fresh) read_bases(std::span(&name, 1), false);
  if (!allows(change, base.free)) throw StaleBalance();
  if (base.free >= needed)
    change.lowest = std::max(change.lowest, needed);
  else
    change.highest = std::min(change.highest, needed - 1);
  return base.free >= needed;
}

void BatchResources::read_bases(std::span<const std::string> resources, bool lock) {
  for (const auto& [resource, free] : stored_.read(resources, {}, lock).free) bases_[resource] = {free, true};
}

std::int64_t BatchResources::held_by(std::string_view resource, std::string_view holder) {
  if (!read_holders_.contains(std::string(holder))) {
    auto holders = std::exchange(holders_, {});
    holders.emplace_back(holder);
    for (const auto& held : stored_.read({}, holders, false).holds) holds_[{held.resource, held.holder}] = held.amount;
    read_holders_.insert(holders.begin(), holders.end());
  }
  const auto found = holds_.find({std::string(resource), std::string(holder)});
  return found == holds_.end() ? 0 : found->second;
}

void BatchResources::set_hold(std::string_view resource, std::string_view holder, std::int64_t amount,
                              TimePoint expires_at) {
  const std::pair<std::string, std::string> name(resource, holder);
  const auto before = std::exchange(holds_[name], amount);
  auto& of_holder = settlement_.holds.try_emplace(name, Settlement::HoldChange{.before = before}).first->second;
  of_holder.after = amount;
  of_holder.expires_at = expires_at;
  auto& change = change_of(resource);
  change.writes = true;
  change.held += amount - before;
}

void BatchResources::flush() {
  if (is_written_) return;
  holds_.clear();
  read_holders_.clear();
  is_written_ = !settlement_.resources.empty();
  if (is_written_)
    stored_.write(settlement_);
  else
    bases_.clear();
}

Quantities& BatchResources::direct() {
  flush();
  is_written_ = true;
  is_exact_ = false;
  return stored_;
}

void BatchResources::verify() {
  if (is_written_) return;
  for (const auto& [resource, free] : stored_.read(resources(), {}, false).free)
    if (!allows(settlement_.resources.at(resource), free)) throw StaleBalance();
}

void BatchResources::committed() {
  if (!is_exact_) return;
  std::map<std::string, std::int64_t> balances;
  for (const auto& [resource, base] : bases_) {
    const auto& change = change_of(resource);
    balances[resource] = std::min(base.free, 8 * largest_decided_amount) + change.total - change.held;
  }
  known_.put(balances);
}

std::vector<std::string> BatchResources::resources() const {
  std::vector<std::string> names;
  names.reserve(settlement_.resources.size());
  for (const auto& [resource, change] : settlement_.resources) names.push_back(resource);
  return names;
}

}  // namespace quadrille::runtime
