#pragma once

#include "replay/rerun/plan.hpp"
#include "testing/world.hpp"

/// Adapts a recorded case to the world in which its variation runs.
namespace quadrille::rerun {

/// How long a variation goes on after the end of its record.
inline constexpr std::chrono::days horizon{50 * 365};

[[nodiscard]] testing::World::Settings variation_settings(const Plan& plan, const casefile::v1::Variation& variation);

/// Gives a command whose correlation value this run does not know the newest one of aggregate `key`. The recorded
/// value may be lost, or the step that chose it may have chosen another one now.
void correlate(const runtime::Part& part, const runtime::PlannedStep& step, Transaction& transaction,
               const std::string& key, google::protobuf::Message& command);

}  // namespace quadrille::rerun
