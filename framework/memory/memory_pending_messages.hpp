#pragma once

#include "memory/tables.hpp"
#include "ports/pending_messages.hpp"

namespace quadrille::memory {

class MemoryPendingMessages final : public PendingMessages {
 public:
  explicit MemoryPendingMessages(Tables& tables) : tables_(tables) {}
  [[nodiscard]] std::map<StreamName, std::uint64_t> waiting_streams(std::string_view consumer,
                                                                    std::span<const StreamName> streams,
                                                                    std::span<const std::string> reacts) override;
  void put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) override;
  [[nodiscard]] std::vector<WaitingMessage> take_due(std::string_view consumer, TimePoint now, std::size_t limit,
                                                     std::span<const std::string> reacts,
                                                     const Skipped& skipped) override;
  [[nodiscard]] std::vector<WaitingMessage> following(std::string_view consumer,
                                                      const std::map<StreamName, std::uint64_t>& versions,
                                                      std::size_t limit) override;
  [[nodiscard]] std::vector<WaitingMessage> untried(std::string_view consumer, std::span<const std::string> saga_ids,
                                                    std::span<const std::string> keys,
                                                    std::span<const std::string> reacts) override;
  void wake_untried(std::string_view consumer, std::span<const std::string> message_ids) override;
  void remove_waiting(std::string_view consumer, std::span<const std::string> message_ids) override;
  [[nodiscard]] std::vector<WaitingMessage> look(std::string_view consumer, const Filter& filter,
                                                 std::size_t limit) override;
  [[nodiscard]] std::optional<WaitingMessage> find_waiting(std::string_view consumer,
                                                           std::string_view message_id) override;
  [[nodiscard]] std::optional<std::uint64_t> oldest_waiting(std::string_view consumer,
                                                            const StreamName& stream) override;
  [[nodiscard]] std::vector<PassedMessage> passed_items(std::string_view consumer, const StreamName& stream) override;
  [[nodiscard]] std::vector<Count> count_waiting(std::string_view consumer, std::uint64_t most) override;

  /// No older one of its stream waits, of what this version `reacts` to.
  [[nodiscard]] bool is_head(const std::string& consumer, const WaitingMessage& message,
                             std::span<const std::string> reacts = {}) const;

 private:
  /// The messages that their stream has not passed, in version order.
  [[nodiscard]] std::vector<WaitingMessage*> in_line(std::string_view consumer, const StreamName& stream);
  [[nodiscard]] bool is_next(const std::string& consumer, const WaitingMessage& message) const;

  Tables& tables_;
};

}  // namespace quadrille::memory
