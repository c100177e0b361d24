#include "runtime/ordering/stream_order.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::runtime {
namespace {

bool may_overtake(const PassedMessage& item, const PassedMessage& earlier) {
  if (earlier.kind != PendingKind::item) return !earlier.holds_up(item.saga_id, item.aggregate);
  if (earlier.item.fan_out != item.item.fan_out) return false;
  // Later events inherit the number of the item that caused them, and keep their order.
  return earlier.item.number != item.item.number && earlier.aggregate != item.aggregate;
}

bool holds_up(const PassedMessage& passed, const MessageScope& scope) {
  return std::ranges::any_of(scope.aggregates, [&](const auto& key) { return passed.holds_up(scope.saga_id, key); });
}

}  // namespace

StreamOrder::StreamOrder(PendingMessages& stored, const std::string& participant, const VersionFence& versions,
                         VersionFence::Versions oldest_pending)
    : oldest_pending_(std::move(oldest_pending)) {
  for (const auto& [stream, oldest] : oldest_pending_) {
    const bool has_passed_one = oldest <= versions.applied(stream);
    if (!has_passed_one) continue;
    passed_[stream] = stored.passed_items(participant, stream);
    if (std::ranges::any_of(passed_[stream], &PassedMessage::lets_others_pass)) with_messages_aside_.insert(stream);
  }
  for (const auto& stream : with_messages_aside_) {
    oldest_pending_.erase(stream);
    if (const auto oldest = stored.oldest_waiting(participant, stream)) hold_back(stream, *oldest);
  }
}

bool StreamOrder::has_older_pending(const StreamName& stream, std::uint64_t version) const {
  const auto oldest = oldest_pending_.find(stream);
  return oldest != oldest_pending_.end() && oldest->second <= version;
}

bool StreamOrder::has_related_pending(const StreamName& stream, const MessageScope& scope) const {
  const auto is_in_the_way = [&](const PassedMessage& passed) { return holds_up(passed, scope); };
  return has_message_aside(stream) && std::ranges::any_of(passed_.at(stream), is_in_the_way);
}

bool StreamOrder::follows_message_aside(const StreamName& stream, const MessageScope& scope) const {
  // Only the poll of a follower knows whether an event that is kept for a newer version holds up this version.
  const auto leads = [&](const auto& passed) { return passed.kind != PendingKind::item && holds_up(passed, scope); };
  return has_message_aside(stream) && std::ranges::any_of(passed_.at(stream), leads);
}

void StreamOrder::hold_back(const StreamName& stream, std::uint64_t version) {
  auto& oldest = oldest_pending_.try_emplace(stream, version).first->second;
  oldest = std::min(oldest, version);
}

void StreamOrder::release(const StreamName& stream, std::uint64_t version) {
  const auto oldest = oldest_pending_.find(stream);
  if (oldest != oldest_pending_.end() && oldest->second >= version) oldest_pending_.erase(oldest);
}

bool StreamOrder::may_pass_item(const StreamName& stream, std::uint64_t version, const PassedMessage& item) const {
  if (!has_older_pending(stream, version) && !has_related_pending(stream, {item.saga_id, {item.aggregate}}))
    return true;
  const auto passed = passed_.find(stream);
  if (passed == passed_.end() || passed->second.empty()) return false;  // the older message has kept its place
  return std::ranges::all_of(passed->second, [&](const PassedMessage& earlier) { return may_overtake(item, earlier); });
}

void StreamOrder::note_passed_item(const StreamName& stream, std::uint64_t version, const PassedMessage& item) {
  passed_[stream].push_back(item);
  if (!has_message_aside(stream)) hold_back(stream, version);
}

void StreamOrder::note_passed_aside(const StreamName& stream, const PassedMessage& message) {
  with_messages_aside_.insert(stream);
  passed_[stream].push_back(message);
}

}  // namespace quadrille::runtime
