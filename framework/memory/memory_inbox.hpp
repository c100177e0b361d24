#pragma once

#include "memory/tables.hpp"
#include "ports/inbox.hpp"

namespace quadrille::memory {

class MemoryInbox final : public Inbox {
 public:
  explicit MemoryInbox(Tables& tables) : tables_(tables) {}
  [[nodiscard]] std::vector<bool> claim(std::string_view consumer, std::span<const Key> keys) override;
  [[nodiscard]] std::set<std::string> claimed(std::string_view consumer,
                                              std::span<const std::string> message_ids) override;

 private:
  Tables& tables_;
};

}  // namespace quadrille::memory
