#pragma once

#include "replay/rerun/plan.hpp"
#include "replay/rerun/watched.hpp"

namespace quadrille::rerun {

/// Runs the steps in their recorded order, and compares each with the recording. The following steps build on what it
/// returns now. If it throws or cannot be checked, they build on its recorded events.
[[nodiscard]] casefile::v1::Report run_as_recorded(const runtime::Part& part, WatchedParticipant& participant,
                                                   const Plan& plan, const casefile::v1::Case& one);

}  // namespace quadrille::rerun
