#include "memory/memory_inbox.hpp"

namespace quadrille::memory {

std::vector<bool> MemoryInbox::claim(std::string_view consumer, std::span<const Key> keys) {
  std::vector<bool> claimed;
  for (const auto& key : keys) claimed.push_back(tables_.inbox.change().emplace(consumer, key.message_id).second);
  return claimed;
}

std::set<std::string> MemoryInbox::claimed(std::string_view consumer, std::span<const std::string> message_ids) {
  std::set<std::string> found;
  for (const auto& id : message_ids)
    if (tables_.inbox->contains({std::string(consumer), id})) found.insert(id);
  return found;
}

}  // namespace quadrille::memory
