#pragma once

#include "history/standing.hpp"
#include "tracker/verdict/choreographies.hpp"
#include "tracker/verdict/trail.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace quadrille::tracker {

using history::is_over;
using history::name_of;
using history::Pivot;
using history::Standing;
using history::State;
using history::state_of;
using history::StuckReason;
using history::WaitedStep;

/// history::standings() of a trail that has events. `choreography` may be null.
[[nodiscard]] std::vector<Standing> judge(const Trail& trail, const Choreography* choreography, TimePoint now,
                                          std::span<const history::Holdup> holdups = {});

/// The contracts a trail's participants spoke with last.
[[nodiscard]] std::map<std::string, std::string> spoken_contracts(const Trail& trail);

}  // namespace quadrille::tracker
