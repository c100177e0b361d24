#pragma once

#include "ports/pending_message.hpp"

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

/// Deliveries that cannot be handled yet, in the order of their stream.
class PendingMessages {
 public:
  virtual ~PendingMessages() = default;
  /// The lowest version in the waiting room, for those of the streams that have messages there. Of what was left to
  /// newer versions, the types to which this one `reacts`.
  [[nodiscard]] virtual std::map<StreamName, std::uint64_t> waiting_streams(
      std::string_view consumer, std::span<const StreamName> streams, std::span<const std::string> reacts = {}) = 0;
  /// Adds, or replaces by message id. A message that may_rest_behind() an older one gets the state `behind`, and is due
  /// when that one is removed, or five minutes after its arrival.
  virtual void put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) = 0;
  /// Adds those whose ids are not stored yet.
  virtual void add_waiting(std::string_view consumer, std::span<const WaitingMessage> messages);
  /// What a poll does not want.
  struct Skipped {
    std::span<const std::string> steps;
    std::span<const std::string> message_ids;
    std::span<const std::string> steps_unless_kept;  ///< see WaitingMessage::is_kept()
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
  /// The untried messages of these sagas, stream keys or aggregates that are not behind a tried one: the oldest of each
  /// saga and aggregate in each stream. Payloads may be left out.
  [[nodiscard]] virtual std::vector<WaitingMessage> untried(std::string_view consumer,
                                                            std::span<const std::string> saga_ids,
                                                            std::span<const std::string> keys,
                                                            std::span<const std::string> reacts) = 0;
  /// The notices of these aggregates that keep their place and are the first of their streams. Up to `limit` for each
  /// aggregate, in the order of their arrival. Locks nothing, and payloads may be left out.
  [[nodiscard]] virtual std::vector<WaitingMessage> notices_in_line(std::string_view consumer,
                                                                    std::span<const std::string> aggregates,
                                                                    std::size_t limit);
  /// The pending timers of these sagas on these aggregates. Locks nothing.
  struct SagaOnAggregate {
    std::string saga_id;
    std::string aggregate;
    auto operator<=>(const SagaOnAggregate&) const = default;
  };
  [[nodiscard]] virtual std::vector<WaitingMessage> timers_of(const std::set<SagaOnAggregate>& sagas);
  virtual void remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) = 0;
  /// Makes the notices of these streams due, unless they have failed, and gives each the aggregate of its stream.
  virtual void wake_notices(std::string_view consumer, const std::map<StreamName, std::string>& aggregates);
  /// Makes these messages due, unless they have failed.
  virtual void wake_untried(std::string_view consumer, std::span<const std::string> message_ids);
  /// Which messages of the waiting room: those that meet everything that is set.
  struct Filter {
    std::vector<std::string> message_ids{};
    std::string saga_id{};
    std::string reason{};  ///< text that an operator searches for
    std::optional<ReasonClass> reason_class{};
    bool stuck = false;
    std::pair<TimePoint, std::string> after{};  ///< first_failed_at and id of the last message of the previous page
    bool needs_payloads = true;
    std::optional<PendingKind> kind{};
    std::optional<WaitsFor> waits_for{};
    bool needs_settlement = false;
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
  /// The messages that the stream has passed.
  [[nodiscard]] virtual std::vector<PassedMessage> passed_items(std::string_view consumer,
                                                                const StreamName& stream) = 0;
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
