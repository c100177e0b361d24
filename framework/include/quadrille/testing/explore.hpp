#pragma once

#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/provider.hpp"

#include <functional>
#include <set>
#include <string>

namespace quadrille::testing {

struct ExploreOptions {
  /// Must return true at the end of every run.
  std::function<bool(Choreography&)> invariant{};
  /// The beginnings of the names of resources that a cancelled saga may change, such as "fees/".
  std::set<std::string> may_change{};
  std::size_t depth = 3;  ///< the most faults in one run
  std::size_t max_runs = 2000;
};

struct Explored {
  std::size_t runs = 0;
  bool is_complete = false;  ///< false: `max_runs` ended the search, which tries fewer faults first
};

/// Runs `story` again and again with faults: a participant or a command that misses a timeout, a refusal, duplicates,
/// another order across streams, and the faults of explore_calls(). The story adds the participants and sends the
/// commands, and expects nothing.
///
/// After each run, every saga must have ended and kept its contract, no hold or parked message may be left, and a
/// cancelled saga must have left the resources and the provider as they were. Otherwise it throws std::runtime_error
/// with the story that has the fewest faults.
Explored explore_saga(const std::function<void(Choreography&, FakeProvider&)>& story,
                      const ExploreOptions& options = {});

inline Explored explore_saga(const std::function<void(Choreography&)>& story, const ExploreOptions& options = {}) {
  return explore_saga([&](Choreography& system, FakeProvider&) { story(system); }, options);
}

}  // namespace quadrille::testing
