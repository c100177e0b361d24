#pragma once

#include "ports/inbox.hpp"
#include "postgres/session.hpp"

namespace quadrille::postgres {

class PostgresInbox final : public Inbox {
 public:
  explicit PostgresInbox(Session& session) : session_(session) {}
  [[nodiscard]] std::vector<bool> claim(std::string_view consumer, std::span<const Key> keys) override;
  [[nodiscard]] std::set<std::string> claimed(std::string_view consumer,
                                              std::span<const std::string> message_ids) override;
  void claim_last(std::string_view consumer, std::span<const Key> keys) override;

 private:
  Session& session_;
};

}  // namespace quadrille::postgres
