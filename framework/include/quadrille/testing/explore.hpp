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
  /// What a cancelled saga may change: the beginnings of the names of resources, such as "fees/", and columns of
  /// `tables`, such as "stock.version".
  std::set<std::string> may_change{};
  std::size_t depth = 3;  ///< the most faults in one run
  /// The most runs. With 0, the search ends after about a minute's work, which is counted and not timed, so that it
  /// ends at the same run on every machine. It then fails if it is incomplete.
  std::size_t max_runs = 0;
  /// The tables that a cancelled saga must leave as they were, such as "stock". The story gives their participants a
  /// database with Choreography::tables().
  std::set<std::string> tables{};
};

struct Explored {
  std::size_t runs = 0;
  bool is_complete = false;  ///< false: `max_runs` ended the search, which tries fewer faults first
};

/// Runs `story` again and again with faults: a participant or a command that misses a timeout, a refusal, duplicates,
/// another order across streams, the saga's cancel command after any step, and the faults of explore_calls(). With
/// FakeProvider::notifies(), a payment also fails or stays pending, and its notice comes early, late or twice. The
/// story adds the participants and sends the commands, and expects nothing.
///
/// After each run, every saga must have ended and kept its contract, no hold or parked message may be left, and a
/// cancelled saga must have left the resources, the named tables and the provider as they were. Otherwise it throws
/// std::runtime_error with the story that has the fewest faults. It also throws if the story records no event. A long
/// search reports its progress on stderr.
Explored explore_saga(const std::function<void(Choreography&, FakeProvider&)>& story,
                      const ExploreOptions& options = {});

inline Explored explore_saga(const std::function<void(Choreography&)>& story, const ExploreOptions& options = {}) {
  return explore_saga([&](Choreography& system, FakeProvider&) { story(system); }, options);
}

}  // namespace quadrille::testing
