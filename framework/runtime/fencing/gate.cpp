#include "runtime/fencing/gate.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quadrille::runtime {

Gate::Gate(Transaction& transaction, std::string consumer, std::map<StreamName, std::uint64_t> applied,
           std::map<StreamName, std::uint64_t> waiting)
    : transaction_(transaction),
      consumer_(std::move(consumer)),
      applied_(std::move(applied)),
      waiting_(std::move(waiting)) {
  for (const auto& [stream, oldest] : waiting_)
    if (oldest <= applied_version(stream) &&
        std::ranges::any_of(items_[stream] = transaction_.pending().passed_items(consumer_, stream),
                            &PassedMessage::lets_others_pass))
      with_waits_.insert(stream);
  for (const auto& stream : with_waits_) {
    waiting_.erase(stream);
    if (const auto oldest = transaction_.pending().oldest_waiting(consumer_, stream)) hold_back(stream, *oldest);
  }
}

std::uint64_t Gate::applied_version(const StreamName& stream) const {
  const auto applied = applied_.find(stream);
  return applied == applied_.end() ? 0 : applied->second;
}

Gate::Verdict Gate::judge(const StreamName& stream, std::uint64_t version, const Subject& subject) const {
  const auto& versions = assumed_.contains(stream) ? assumed_ : applied_;
  const auto applied = versions.find(stream);
  const std::uint64_t newest = applied == versions.end() ? 0 : applied->second;
  if (version <= newest) return Verdict::old;
  if (const auto oldest = waiting_.find(stream); oldest != waiting_.end() && oldest->second <= version)
    return Verdict::behind;
  if (version != newest + 1) return Verdict::gap;
  const auto is_in_the_way = [&](const PassedMessage& other) {
    return std::ranges::any_of(subject.aggregates,
                               [&](const auto& key) { return other.holds_up(subject.saga_id, key); });
  };
  return with_waits_.contains(stream) && std::ranges::any_of(items_.at(stream), is_in_the_way) ? Verdict::behind
                                                                                               : Verdict::next;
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

bool Gate::pass_item(const StreamName& stream, std::uint64_t version, const PassedMessage& item) {
  if (version != applied_version(stream) + 1) return false;
  if (judge(stream, version, {item.saga_id, {item.aggregate}}) == Verdict::behind) {
    const auto& others = items_[stream];
    const auto may_overtake = [&](const PassedMessage& other) {
      if (other.kind != PendingKind::item) return !other.holds_up(item.saga_id, item.aggregate);
      // Later events inherit the number of the item that caused them, and keep their order.
      return other.item.fan_out == item.item.fan_out && other.item.number != item.item.number &&
             other.aggregate != item.aggregate;
    };
    if (others.empty() || !std::ranges::all_of(others, may_overtake)) return false;
  }
  items_[stream].push_back(item);
  pass(stream, version);
  if (!with_waits_.contains(stream)) hold_back(stream, version);
  return true;
}

bool Gate::pass_wait(const StreamName& stream, std::uint64_t version, const PassedMessage& message) {
  if (version != applied_version(stream) + 1 ||
      (message.kind == PendingKind::follower && !with_waits_.contains(stream)))
    return false;
  with_waits_.insert(stream);
  items_[stream].push_back(message);
  pass(stream, version);
  return true;
}

void Gate::store() {
  if (!moved_.empty()) transaction_.versions().set_applied(consumer_, moved_);
  moved_.clear();
}

}  // namespace quadrille::runtime
