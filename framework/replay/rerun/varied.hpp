#pragma once

#include "replay/rerun/plan.hpp"
#include "replay/rerun/watched.hpp"

namespace quadrille::testing {
class Role;
}  // namespace quadrille::testing

namespace quadrille::rerun {

/// Publishes what the variation of the case lists to an instance of the participant, which runs on in-memory ports and
/// virtual time. Through the gate, timers also run after the last delivery. `role` is made of `participant`.
[[nodiscard]] casefile::v1::Report run_varied(testing::Role& role, WatchedParticipant& participant, const Plan& plan,
                                              const casefile::v1::Case& one);

}  // namespace quadrille::rerun
