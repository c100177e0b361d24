#pragma once

#include "scaffold/coverage/branches.hpp"
#include "unit/simulation/cast.hpp"
#include "unit/simulation/decision.hpp"
#include "unit/simulation/flaw.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace simulation {

/// What a search through all schedules up to a depth has covered.
struct Exploration {
  std::size_t schedules = 0;  ///< run to their end
  std::size_t known = 0;      ///< left where they came to what another had gone on from
  std::size_t steps = 0;
  std::map<std::string, std::map<std::string, std::size_t>> disturbed;  ///< by step, and by what hit it
  std::vector<quadrille::coverage::Branch> branches{};  ///< that the contracts declare, with how often each was taken
  Schedule failing{};                                   ///< that broke a rule: replayed by simulate()
  std::vector<std::string> findings{};                  ///< empty: every rule was kept under every schedule

  [[nodiscard]] std::string text() const;
};

/// Of the random numbers of an exploration, and of whoever replays one of its schedules.
inline constexpr std::uint64_t exploration_seed = 1;

/// Each of the orders alone, under every schedule that differs from the plain one in at most `depth` places. In the
/// plain one, whoever has something to do does it at once, in the order of the participants. A difference: somebody
/// else goes first, a delivery comes late or twice, a process dies or freezes in the middle of the step, or nobody gets
/// on until something is due. Schedules that differ only in what cannot influence each other are run once.
[[nodiscard]] Exploration explore(Cast& cast, const std::vector<Decision>& orders, std::size_t depth,
                                  Flaw flaw = Flaw::none);

}  // namespace simulation
