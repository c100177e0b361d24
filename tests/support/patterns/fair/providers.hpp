#pragma once

#include "quadrille/testing/provider.hpp"
#include "support/patterns/fair/steps.hpp"
#include "support/patterns/ledger.hpp"

namespace fair {

inline Provider provider_of(quadrille::testing::FakeProvider& fake) {
  return [&fake](const std::string& action, const std::string& key, const std::string& request, std::int64_t cents) {
    if (action == "charge") return fake.charge(key, request, cents);
    action == "send" ? fake.send(key, request) : patterns::reverse_charge(fake, key, request);
    return true;
  };
}

}  // namespace fair
