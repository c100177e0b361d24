#pragma once

#include "memory/tables.hpp"

namespace quadrille::memory {

class MemoryIdempotencyKeys final : public IdempotencyKeys {
 public:
  MemoryIdempotencyKeys(Tables& tables, TimePoint now) : tables_(tables), now_(now) {}
  [[nodiscard]] Entries find(std::span<const Name> names) override {
    Entries found;
    for (const auto& name : names)
      if (const auto* row = tables_.keys.find({name.scope, name.key}); row != nullptr && row->expires_at > now_)
        found[name] = row->entry;
    return found;
  }
  void put(const Entries& entries, std::chrono::milliseconds retention) override {
    for (const auto& [name, entry] : entries) {
      auto& row = tables_.keys[{name.scope, name.key}];
      if (row.expires_at > now_) throw Error(Disposition::retry, "the idempotency key is in use");
      row = {entry, now_ + retention};
    }
  }

 private:
  Tables& tables_;
  TimePoint now_;
};

/// No key is ever busy, because transactions run one at a time.
class MemoryKeyLocks final : public KeyLocks {
 public:
  MemoryKeyLocks(Tables& tables, TimePoint now) : tables_(tables), now_(now) {}
  [[nodiscard]] State lock(std::span<const std::string> keys) override {
    State state;
    for (const auto& key : keys) {
      const auto row = tables_.attempts->find(key);
      if (row == tables_.attempts->end()) continue;
      auto& attempt = state.attempts[key] = row->second;
      const auto lease = tables_.leases->find("instance/" + attempt.owner);
      attempt.owner_is_alive = lease != tables_.leases->end() && lease->second.expires_at > now_;
      attempt.running = attempt.expires_at > now_ && attempt.owner_is_alive;
    }
    return state;
  }
  void begin(std::span<const Attempt> attempts) override {
    for (const auto& attempt : attempts) tables_.attempts.change()[attempt.key] = attempt;
  }
  void end(std::span<const Attempt> attempts) override {
    auto& rows = tables_.attempts.change();
    for (const auto& attempt : attempts)
      if (const auto row = rows.find(attempt.key); row != rows.end() && row->second.owner == attempt.owner)
        rows.erase(row);
  }

 private:
  Tables& tables_;
  TimePoint now_;
};

}  // namespace quadrille::memory
