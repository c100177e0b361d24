#pragma once

#include <chrono>
#include <compare>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace quadrille {

/// Stored responses by Idempotency-Key (IETF draft-ietf-httpapi-idempotency-key-header). A facet of Transaction; the
/// caller excludes concurrent requests through KeyLocks.
class IdempotencyKeys {
 public:
  virtual ~IdempotencyKeys() = default;
  struct Name {
    std::string scope;
    std::string key;
    auto operator<=>(const Name&) const = default;
  };
  struct Entry {
    std::string request_hash;
    int status = 0;
    std::string response;
  };
  using Entries = std::map<Name, Entry>;
  /// The entries that have not expired by the store's clock. A machine's wrong clock must not repeat a command.
  [[nodiscard]] virtual Entries find(std::span<const Name> names) = 0;
  /// Stores the entries in place of expired ones. A name that is still in use fails the transaction.
  virtual void put(const Entries& entries, std::chrono::milliseconds retention) = 0;
};

}  // namespace quadrille
