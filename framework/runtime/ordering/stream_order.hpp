#pragma once

#include "runtime/fencing/version_fence.hpp"

#include <set>
#include <vector>

/// The events of a stream are handled in order, so a pending message holds up the later ones. This folder has the two
/// exceptions. It uses the ports and the version fence, and writes nothing.
namespace quadrille::runtime {

/// False for a pending message without a stream, and for one that its stream has passed.
[[nodiscard]] inline bool keeps_place_in_stream(const WaitingMessage& message) {
  return !message.stream.category.empty() && message.left_type.empty();
}

/// What a message works on.
struct MessageScope {
  std::string saga_id;
  std::vector<std::string> aggregates;  ///< their index_key()
};

/// The pending messages of some streams, as far as one transaction needs them to keep those streams in order.
///
/// Usually a pending message keeps its place, and its stream's version stays below it. In two cases the stream *passes*
/// it instead, and it runs in the queue of its own aggregate:
/// - The *items* of a fan-out run beside each other, such as the seats of one booking. Other events wait for all of
/// them.
/// - A message that waits for a call steps *aside*. Only the messages of its saga or aggregate wait, as its
/// *followers*.
class StreamOrder {
 public:
  StreamOrder() = default;
  /// `oldest_pending`: for each stream, the lowest version of a pending message. Reads the messages that were passed.
  StreamOrder(PendingMessages& stored, const std::string& participant, const VersionFence& versions,
              VersionFence::Versions oldest_pending);

  /// This version or an older one of the stream is pending, and holds up all later ones.
  [[nodiscard]] bool has_older_pending(const StreamName& stream, std::uint64_t version) const;
  /// A message that the stream has passed belongs to the same saga or aggregate.
  [[nodiscard]] bool has_related_pending(const StreamName& stream, const MessageScope& scope) const;

  /// A message becomes pending and keeps its place.
  void hold_back(const StreamName& stream, std::uint64_t version);
  /// A pending message is being judged itself, so it does not stand in its own way. It stays behind an older one.
  void release(const StreamName& stream, std::uint64_t version);

  /// Whether the stream may pass its next message as an item. Only other items of its fan-out may be in its way.
  [[nodiscard]] bool may_pass_item(const StreamName& stream, std::uint64_t version, const PassedMessage& item) const;
  void note_passed_item(const StreamName& stream, std::uint64_t version, const PassedMessage& item);
  /// Whether it has to wait for a passed message that is no item, while the stream has a message aside. One that waits
  /// only for items keeps its place, or other sagas would pass it.
  [[nodiscard]] bool follows_message_aside(const StreamName& stream, const MessageScope& scope) const;
  /// For a message that steps aside, or follows one.
  void note_passed_aside(const StreamName& stream, const PassedMessage& message);

 private:
  [[nodiscard]] bool has_message_aside(const StreamName& stream) const { return with_messages_aside_.contains(stream); }

  VersionFence::Versions oldest_pending_;
  std::map<StreamName, std::vector<PassedMessage>> passed_;
  /// The passed messages of these streams hold up only related ones, so `oldest_pending_` leaves them out.
  std::set<StreamName> with_messages_aside_;
};

}  // namespace quadrille::runtime
