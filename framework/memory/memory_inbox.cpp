#include "memory/memory_inbox.hpp"

namespace quadrille::memory {

std::vector<bool> MemoryInbox::claim(std::string_view consumer, std::span<const Key> keys) {
  std::vector<bool> claimed;
  for (const auto& key : keys) {
    const std::pair row(std::string(consumer), key.message_id);
    claimed.push_back(tables_.inbox.change(row).try_emplace(row).second);
  }
  return claimed;
}

std::set<std::string> MemoryInbox::claimed(std::string_view consumer, std::span<const std::string> message_ids) {
  std::set<std::string> found;
  for (const auto& id : message_ids)
    if (tables_.inbox.find({std::string(consumer), id}) != nullptr) found.insert(id);
  return found;
}

}  // namespace quadrille::memory
