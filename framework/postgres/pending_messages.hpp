#pragma once

#include "ports/pending_messages.hpp"
#include "postgres/session.hpp"

namespace quadrille::postgres {

class PostgresPendingMessages final : public PendingMessages {
 public:
  explicit PostgresPendingMessages(Session& session) : session_(session) {}
  [[nodiscard]] std::map<StreamName, std::uint64_t> waiting_streams(std::string_view consumer,
                                                                    std::span<const StreamName> streams,
                                                                    std::span<const std::string> reacts) override;
  void put_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) override;
  void add_waiting(std::string_view consumer, std::span<const WaitingMessage> messages) override;
  [[nodiscard]] std::vector<WaitingMessage> take_due(std::string_view consumer, TimePoint now, std::size_t limit,
                                                     std::span<const std::string> reacts,
                                                     const Skipped& skipped) override;
  [[nodiscard]] std::vector<WaitingMessage> following(std::string_view consumer,
                                                      const std::map<StreamName, std::uint64_t>& versions,
                                                      std::size_t limit) override;
  [[nodiscard]] std::vector<WaitingMessage> untried(std::string_view consumer, std::span<const std::string> saga_ids,
                                                    std::span<const std::string> keys,
                                                    std::span<const std::string> reacts) override;
  [[nodiscard]] std::vector<WaitingMessage> notices_in_line(std::string_view consumer,
                                                            std::span<const std::string> aggregates,
                                                            std::size_t limit) override;
  [[nodiscard]] std::vector<WaitingMessage> timers_of(const std::set<SagaOnAggregate>& sagas) override;
  void wake_notices(std::string_view consumer, const std::map<StreamName, std::string>& aggregates) override;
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

 private:
  Session& session_;
};

}  // namespace quadrille::postgres
