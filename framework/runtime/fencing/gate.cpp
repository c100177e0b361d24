#include "runtime/fencing/gate.hpp"

#include "runtime/common/item_name.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quadrille::runtime {

Gate::Gate(Transaction& transaction, std::string consumer, std::map<StreamName, std::uint64_t> applied,
           std::map<StreamName, std::uint64_t> waiting)
    : transaction_(transaction),
      consumer_(std::move(consumer)),
      applied_(std::move(applied)),
      waiting_(std::move(waiting)) {}

Gate::Verdict Gate::judge(const StreamName& stream, std::uint64_t version) const {
  const auto& versions = assumed_.contains(stream) ? assumed_ : applied_;
  const auto applied = versions.find(stream);
  const std::uint64_t newest = applied == versions.end() ? 0 : applied->second;
  if (version <= newest) return Verdict::old;
  if (const auto oldest = waiting_.find(stream); oldest != waiting_.end() && oldest->second <= version)
    return Verdict::behind;
  return version == newest + 1 ? Verdict::next : Verdict::gap;
}

void Gate::pass(const StreamName& stream, std::uint64_t version) {
  applied_[stream] = version;
  moved_[stream] = version;
}

void Gate::hold_back(const StreamName& stream, std::uint64_t version) {
  auto& oldest = waiting_.try_emplace(stream, version).first->second;
  oldest = std::min(oldest, version);
}

void Gate::release(const StreamName& stream, std::uint64_t version) {
  if (const auto oldest = waiting_.find(stream); oldest != waiting_.end() && oldest->second >= version)
    waiting_.erase(oldest);
}

bool Gate::pass_item(const StreamName& stream, std::uint64_t version, const std::string& item) {
  const auto applied = applied_.find(stream);
  if (version != (applied == applied_.end() ? 0 : applied->second) + 1) return false;
  if (judge(stream, version) == Verdict::behind) {
    if (!items_.contains(stream)) items_[stream] = transaction_.pending().passed_items(consumer_, stream);
    const auto& others = items_.at(stream);
    const auto name = ItemName::of(item);
    if (others.empty() ||
        !std::ranges::all_of(others, [&](const std::string& other) { return name.may_overtake(ItemName::of(other)); }))
      return false;
  }
  items_[stream].insert(item);
  pass(stream, version);
  hold_back(stream, version);
  return true;
}

void Gate::store() {
  if (!moved_.empty()) transaction_.versions().set_applied(consumer_, moved_);
  moved_.clear();
}

}  // namespace quadrille::runtime
