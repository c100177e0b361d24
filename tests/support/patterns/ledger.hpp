#pragma once

#include "quadrille/testing/provider.hpp"

#include <optional>
#include <ranges>
#include <string>

namespace patterns {

/// The newest entry with this request. The fixtures' providers find a charge by it, as real ones do by a reference.
inline std::optional<quadrille::testing::FakeProvider::Entry> entry_of(const quadrille::testing::FakeProvider& provider,
                                                                       const std::string& request) {
  const auto ledger = provider.ledger();
  for (const auto& entry : std::views::reverse(ledger))
    if (entry.request == request) return entry;
  return std::nullopt;
}

/// Reverses the charge with this request. Nothing changes if the provider has not applied one.
inline void reverse_charge(quadrille::testing::FakeProvider& provider, const std::string& key,
                           const std::string& request) {
  const auto charge = entry_of(provider, request);
  provider.reverse(key, charge ? charge->key : request);
}

}  // namespace patterns
