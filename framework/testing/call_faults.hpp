#pragma once

#include "quadrille/testing/provider.hpp"

#include <array>

namespace quadrille::testing {

struct CallFault {
  const char* name;
  FakeProvider::Fault fault;
  std::size_t requests = 1;  ///< with this key that it hits
  bool crash = false;
};
inline constexpr std::array<CallFault, 6> call_faults{
    {{"declined", FakeProvider::Fault::decline},
     {"lost", FakeProvider::Fault::lose_request},
     {"not answered", FakeProvider::Fault::lose_answer},
     {"applied late", FakeProvider::Fault::apply_late},
     {"not answered for an hour", FakeProvider::Fault::lose_answer, 14},
     {"followed by a crash", FakeProvider::Fault::none, 1, true}}};

/// `choose` names the fault of each request that is not within an outage, or null.
inline void inject_call_faults(Choreography& system, FakeProvider& provider,
                               std::function<const CallFault*(const std::string& request)> choose) {
  provider.inject([&system, choose = std::move(choose), lasting = std::map<std::string, CallFault>()](
                      const std::string& key, const std::string& request) mutable {
    if (!lasting.contains(key)) {
      const auto* chosen = choose(request);
      if (chosen == nullptr) return FakeProvider::Fault::none;
      lasting.emplace(key, *chosen);
      if (chosen->crash) system.crash_before_next_commit();
    }
    const auto fault = lasting.at(key).fault;
    if (--lasting.at(key).requests == 0) lasting.erase(key);
    return fault;
  });
}

}  // namespace quadrille::testing
