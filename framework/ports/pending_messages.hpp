#pragma once

#include "core/clock.hpp"
#include "core/message.hpp"
#include "core/stream_name.hpp"
#include "quadrille/error.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille {

/// Why a message of the waiting room is not handled yet. Stored: never renumber.
enum class Waiting {
  retry = 1,   ///< its step failed; again at `due_at`
  gap = 2,     ///< an older version of its stream is missing; at `due_at` the wait is over
  behind = 3,  ///< an older message of its stream waits
  parked = 4,  ///< only a person continues it
};

/// A delivery that was taken over from the broker and could not be handled at once, with its original bytes.
struct WaitingMessage {
  std::string message_id;
  StreamName stream;  ///< of the event; empty when the headers could not be read
  std::uint64_t version = 0;
  Waiting state = Waiting::retry;
  std::string reason;
  std::uint32_t attempts = 0;
  TimePoint due_at{};
  ReasonClass reason_class = ReasonClass::technical;
  std::string step;             ///< that failed or has to run; empty if that is not known
  bool stuck = false;           ///< parked, or a compensation past its patience; stays until it is handled or discarded
  TimePoint first_failed_at{};  ///< or came to wait for others, while nothing was tried
  std::uint64_t sequence = 0;   ///< of the delivery
  /// The type of its event where only newer versions of the participant react to it. Its stream has passed it; those
  /// versions handle it before what follows, at once unless it failed there, and to the others it is not there.
  std::string left_type;
  Message message;
  /// Of a fan-out item that runs beside the others of its fan-out: the fan-out, its number and its key, with spaces.
  /// Its stream has passed it too, so it has a `left_type`, but it runs as soon as it is due.
  std::string item{};
};

/// Deliveries that cannot be handled yet, in the order of their stream.
class PendingMessages {
 public:
  virtual ~PendingMessages() = default;
  /// The lowest version in the waiting room, for those of the streams that have messages there. Of what was left to
  /// newer versions, the types to which this one `reacts`.
  [[nodiscard]] virtual std::map<StreamName, std::uint64_t> waiting_streams(
      std::string_view consumer, std::span<const StreamName> streams, std::span<const std::string> reacts = {}) = 0;
  /// Adds, or replaces by message id.
  virtual void put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) = 0;
  /// What a poll does not want.
  struct Skipped {
    std::span<const std::string> steps;
    std::span<const std::string> message_ids;
  };
  /// The heads of their streams that can be handled now: those that are due, then those next in version. The steps
  /// take turns, each with its oldest first. Locked; skips what others hold. `reacts`: as above.
  [[nodiscard]] virtual std::vector<WaitingMessage> take_due(std::string_view consumer, TimePoint now,
                                                             std::size_t limit,
                                                             std::span<const std::string> reacts = {},
                                                             const Skipped& skipped = {}) = 0;
  /// Up to `limit` messages after each of these versions of its stream, in version order. Locks nothing.
  [[nodiscard]] virtual std::vector<WaitingMessage> following(std::string_view consumer,
                                                              const std::map<StreamName, std::uint64_t>& versions,
                                                              std::size_t limit) = 0;
  /// The messages of these sagas or stream keys that have not run, and are not behind one that has failed: the oldest
  /// of each saga in each stream. Their payloads may be left out. `reacts`: as above.
  [[nodiscard]] virtual std::vector<WaitingMessage> untried(std::string_view consumer,
                                                            std::span<const std::string> saga_ids,
                                                            std::span<const std::string> keys,
                                                            std::span<const std::string> reacts) = 0;
  virtual void remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) = 0;
  /// Which messages of the waiting room: those that meet everything that is set.
  struct Filter {
    std::vector<std::string> message_ids{};
    std::string saga_id{};
    std::string reason{};  ///< text in it
    std::optional<ReasonClass> reason_class{};
    bool stuck = false;
    std::pair<TimePoint, std::string> after{};  ///< first_failed_at and id of the last message of the previous page
    bool needs_payloads = true;
  };
  /// The oldest failure first. Waits for nobody and locks nothing. Large payloads can end a page early.
  [[nodiscard]] virtual std::vector<WaitingMessage> look(std::string_view consumer, const Filter& filter,
                                                         std::size_t limit) = 0;
  /// Like look(), but the payloads may be left out, and a short page is the last.
  [[nodiscard]] std::vector<WaitingMessage> list(std::string_view consumer, Filter filter, std::size_t limit) {
    filter.needs_payloads = false;
    return look(consumer, filter, limit);
  }
  /// One message of the waiting room, locked until the transaction ends.
  [[nodiscard]] virtual std::optional<WaitingMessage> find_waiting(std::string_view consumer,
                                                                   std::string_view message_id) = 0;
  /// The lowest version of the stream in the waiting room, but for what was left to newer versions.
  [[nodiscard]] virtual std::optional<std::uint64_t> oldest_waiting(std::string_view consumer,
                                                                    const StreamName& stream) = 0;
  /// WaitingMessage::item of each message that the stream has passed.
  [[nodiscard]] virtual std::set<std::string> passed_items(std::string_view consumer, const StreamName& stream) = 0;
  struct Count {
    Waiting state = Waiting::retry;
    bool stuck = false;
    ReasonClass reason_class = ReasonClass::technical;
    std::uint64_t messages = 0;
  };
  /// How many wait of each kind, among the first `most`.
  [[nodiscard]] virtual std::vector<Count> count_waiting(std::string_view consumer, std::uint64_t most) = 0;
};

}  // namespace quadrille
