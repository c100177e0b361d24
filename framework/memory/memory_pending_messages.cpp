#include "memory/memory_pending_messages.hpp"

#include <algorithm>

namespace quadrille::memory {
namespace {

/// It was left to newer versions, and this is none of them.
bool is_hidden(const WaitingMessage& message, std::span<const std::string> reacts) {
  return !message.left_type.empty() && std::ranges::find(reacts, message.left_type) == reacts.end();
}

/// Its stream has gone on without it.
bool is_passed(const WaitingMessage& message) { return !message.left_type.empty(); }

/// Whether `later` has to wait for an earlier message of its stream.
bool holds_up(const WaitingMessage& earlier, const WaitingMessage& later, std::span<const std::string> reacts) {
  if (!is_passed(earlier)) return !is_passed(later);
  if (is_hidden(earlier, reacts)) return false;
  if (later.kind == PendingKind::follower) return earlier.as_passed().holds_up(later.saga_id, later.aggregate);
  if (later.is_kept()) return true;
  // Until it has been put behind them, a message may be able to join the items of a fan-out.
  if (earlier.kind == PendingKind::item) return later.state == Waiting::behind;
  return earlier.kind == PendingKind::event;
}

/// A message that is stored again keeps its place and its kind.
WaitingMessage in_place_of(const WaitingMessage& stored, WaitingMessage message) {
  message.version = stored.version;
  message.stream = stored.stream;
  message.sequence = stored.sequence;
  message.left_type = stored.left_type;
  message.kind = stored.kind;
  message.item = stored.item;
  message.moved_to = stored.moved_to;
  message.message.subject = stored.message.subject;
  return message;
}

/// The message before it is out of its way.
void wake(WaitingMessage& message) {
  if (message.state == Waiting::behind) message.state = Waiting::retry;
  message.due_at = message.first_failed_at;
}

bool meets(const WaitingMessage& message, const PendingMessages::Filter& filter) {
  const bool is_on_earlier_page =
      !filter.after.second.empty() && std::pair(message.first_failed_at, message.message_id) <= filter.after;
  if (is_on_earlier_page) return false;
  if (!filter.message_ids.empty() && !std::ranges::contains(filter.message_ids, message.message_id)) return false;
  if (!filter.saga_id.empty() && message.saga_id != filter.saga_id) return false;
  if (filter.kind && message.kind != *filter.kind) return false;
  if (filter.waits_for && message.waits_for != *filter.waits_for) return false;
  if (filter.reason_class && message.reason_class != *filter.reason_class) return false;
  if (filter.needs_settlement && !message.needs_settlement) return false;
  if (filter.stuck && !message.stuck) return false;
  return message.reason.contains(filter.reason);
}

}  // namespace

std::map<StreamName, std::uint64_t> MemoryPendingMessages::waiting_streams(std::string_view consumer,
                                                                           std::span<const StreamName> streams,
                                                                           std::span<const std::string> reacts) {
  std::map<StreamName, std::uint64_t> found;
  for (const auto& [place, message] : *tables_.waiting)
    if (place.first == consumer && !is_hidden(message, reacts) &&
        std::ranges::find(streams, message.stream) != streams.end()) {
      auto& oldest = found.try_emplace(message.stream, message.version).first->second;
      oldest = std::min(oldest, message.version);
    }
  return found;
}

void MemoryPendingMessages::put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) {
  std::map<StreamName, std::uint64_t> last_passed;
  for (const auto& message : messages) {
    auto& stored =
        tables_.waiting.change().try_emplace({std::string(consumer), message.message_id}, message).first->second;
    if (message.stuck || !stored.stuck) stored = in_place_of(stored, message);
    if (message.has_own_queue()) last_passed[message.stream] = std::max(last_passed[message.stream], message.version);
  }
  for (const auto& message : messages) {
    if (!message.may_rest_behind()) continue;
    auto& stored = tables_.waiting.change().at({std::string(consumer), message.message_id});
    if (!stored.may_rest_behind() || oldest_waiting(consumer, stored.stream) == stored.version) continue;
    stored.state = Waiting::behind;
    stored.due_at = stored.first_failed_at + std::chrono::minutes(5);
  }
  for (const auto& [stream, version] : last_passed)
    for (auto* next : in_line(consumer, stream))
      if (next->version == version + 1 && next->state == Waiting::behind) wake(*next);
}

std::vector<WaitingMessage*> MemoryPendingMessages::in_line(std::string_view consumer, const StreamName& stream) {
  std::vector<WaitingMessage*> line;
  for (auto& [place, message] : tables_.waiting.change())
    if (place.first == consumer && message.stream == stream && !is_passed(message)) line.push_back(&message);
  std::ranges::stable_sort(line, {}, &WaitingMessage::version);
  return line;
}

bool MemoryPendingMessages::is_head(const std::string& consumer, const WaitingMessage& message,
                                    std::span<const std::string> reacts) const {
  if (message.kind == PendingKind::item || message.kind == PendingKind::aside) return true;
  return std::ranges::none_of(*tables_.waiting, [&](const auto& row) {
    const auto& other = row.second;
    if (row.first.first != consumer || other.stream != message.stream) return false;
    return other.version < message.version && holds_up(other, message, reacts);
  });
}

bool MemoryPendingMessages::is_next(const std::string& consumer, const WaitingMessage& message) const {
  const auto* applied = tables_.applied.find({consumer, message.stream});
  return message.version == (applied == nullptr ? 0 : *applied) + 1;
}

std::vector<WaitingMessage> MemoryPendingMessages::take_due(std::string_view consumer, TimePoint now, std::size_t limit,
                                                            std::span<const std::string> reacts,
                                                            const Skipped& skipped) {
  const std::string name(consumer);
  std::vector<WaitingMessage> due;
  for (const auto& [place, message] : *tables_.waiting) {
    if (place.first != name || message.state == Waiting::parked) continue;
    if (std::ranges::contains(skipped.steps, message.step) ||
        std::ranges::contains(skipped.message_ids, message.message_id))
      continue;
    if (!message.is_kept() && std::ranges::contains(skipped.steps_unless_kept, message.step)) continue;
    const bool keeps_order = message.kind != PendingKind::item && message.kind != PendingKind::aside;
    if (keeps_order && (is_hidden(message, reacts) || !is_head(name, message, reacts))) continue;
    const bool is_left = message.is_kept() && message.attempts == 0;
    const bool has_closed_gap = message.state == Waiting::gap && !is_passed(message) && is_next(name, message);
    if (is_left || has_closed_gap || message.due_at <= now) due.push_back(message);
  }
  std::ranges::stable_sort(due, {}, &WaitingMessage::due_at);
  std::ranges::stable_partition(due, [](const auto& row) { return row.state == Waiting::retry && row.attempts > 0; });
  std::map<std::string, std::size_t> of_step;
  std::map<std::string, std::size_t> turn;
  for (const auto& message : due) turn[message.message_id] = of_step[message.step]++;
  std::ranges::stable_sort(due, {}, [&](const WaitingMessage& message) { return turn.at(message.message_id); });
  if (due.size() > limit) due.resize(limit);
  return due;
}

std::vector<WaitingMessage> MemoryPendingMessages::following(std::string_view consumer,
                                                             const std::map<StreamName, std::uint64_t>& versions,
                                                             std::size_t limit) {
  std::vector<WaitingMessage> found;
  for (const auto& [place, message] : *tables_.waiting) {
    if (place.first != consumer || is_passed(message)) continue;
    const auto after = versions.find(message.stream);
    if (after != versions.end() && message.version > after->second) found.push_back(message);
  }
  std::ranges::stable_sort(found, {}, &WaitingMessage::version);
  std::map<StreamName, std::size_t> counts;
  std::erase_if(found, [&](const WaitingMessage& message) { return ++counts[message.stream] > limit; });
  return found;
}

std::vector<WaitingMessage> MemoryPendingMessages::untried(std::string_view consumer,
                                                           std::span<const std::string> saga_ids,
                                                           std::span<const std::string> keys,
                                                           std::span<const std::string> reacts) {
  auto all = look(consumer, {}, SIZE_MAX);
  std::ranges::stable_sort(all, {}, &WaitingMessage::version);
  std::vector<WaitingMessage> found;
  std::set<StreamName> with_head;
  std::set<StreamName> with_tried_head;
  std::set<StreamName> with_tried_passed;
  std::set<std::tuple<std::string, std::string, StreamName, bool>> seen;
  for (const auto& message : all)
    if (!is_passed(message) && with_head.insert(message.stream).second && !message.is_untried())
      with_tried_head.insert(message.stream);
  for (auto& message : all) {
    const bool is_item = message.kind == PendingKind::item;
    if (!message.is_untried()) {
      const bool holds_up_its_stream = is_item || message.kind == PendingKind::event;
      if (is_passed(message) && !is_hidden(message, reacts) && holds_up_its_stream)
        with_tried_passed.insert(message.stream);
      continue;
    }
    if (is_passed(message) && !is_item) continue;
    const bool is_wanted = std::ranges::contains(saga_ids, message.saga_id) ||
                           std::ranges::contains(keys, message.stream.key) ||
                           std::ranges::contains(keys, message.aggregate);
    if (!is_wanted) continue;
    const bool is_oldest = seen.emplace(message.saga_id, message.aggregate, message.stream, is_item).second;
    const bool is_blocked = with_tried_head.contains(message.stream) || with_tried_passed.contains(message.stream);
    if (is_oldest && (is_item || !is_blocked)) found.push_back(std::move(message));
  }
  return found;
}

// Storing the message again would let it rest behind an older one, which PostgreSQL's statement does not do.
void MemoryPendingMessages::wake_untried(std::string_view consumer, std::span<const std::string> message_ids) {
  for (const auto& id : message_ids) {
    auto& rows = tables_.waiting.change();
    const auto row = rows.find({std::string(consumer), id});
    if (row == rows.end() || row->second.attempts > 0 || row->second.stuck) continue;
    row->second.due_at = row->second.first_failed_at;
  }
}

void MemoryPendingMessages::remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) {
  for (const auto& id : message_ids) {
    const auto removed = tables_.waiting.change().extract({std::string(consumer), id});
    if (!removed || is_passed(removed.mapped()) || removed.mapped().stream.category.empty()) continue;
    const auto line = in_line(consumer, removed.mapped().stream);
    if (line.empty()) continue;
    if (auto& head = *line.front(); head.state == Waiting::gap || head.state == Waiting::behind) wake(head);
  }
}

std::vector<WaitingMessage> MemoryPendingMessages::look(std::string_view consumer, const Filter& filter,
                                                        std::size_t limit) {
  std::vector<WaitingMessage> found;
  for (const auto& [place, message] : *tables_.waiting)
    if (place.first == consumer && meets(message, filter)) found.push_back(message);
  std::ranges::stable_sort(found, {}, &WaitingMessage::first_failed_at);
  if (found.size() > limit) found.resize(limit);
  return found;
}

std::optional<WaitingMessage> MemoryPendingMessages::find_waiting(std::string_view consumer,
                                                                  std::string_view message_id) {
  const auto row = tables_.waiting->find({std::string(consumer), std::string(message_id)});
  if (row == tables_.waiting->end()) return std::nullopt;
  return row->second;
}

std::vector<PassedMessage> MemoryPendingMessages::passed_items(std::string_view consumer, const StreamName& stream) {
  std::vector<PassedMessage> items;
  for (const auto& [place, message] : *tables_.waiting)
    if (place.first == consumer && message.stream == stream && !message.left_type.empty())
      items.push_back(message.as_passed());
  return items;
}

std::optional<std::uint64_t> MemoryPendingMessages::oldest_waiting(std::string_view consumer,
                                                                   const StreamName& stream) {
  std::optional<std::uint64_t> oldest;
  for (const auto& [place, message] : *tables_.waiting)
    if (place.first == consumer && message.stream == stream && message.left_type.empty())
      oldest = std::min(oldest.value_or(message.version), message.version);
  return oldest;
}

std::vector<PendingMessages::Count> MemoryPendingMessages::count_waiting(std::string_view consumer,
                                                                         std::uint64_t most) {
  std::vector<Count> counts;
  std::uint64_t seen = 0;
  for (const auto& [place, message] : *tables_.waiting) {
    if (place.first != consumer || ++seen > most) continue;
    const auto same = std::ranges::find_if(counts, [&message = message](const Count& count) {
      return count.state == message.state && count.stuck == message.stuck && count.reason_class == message.reason_class;
    });
    if (same != counts.end())
      ++same->messages;
    else
      counts.push_back({message.state, message.stuck, message.reason_class, 1});
  }
  return counts;
}

}  // namespace quadrille::memory
