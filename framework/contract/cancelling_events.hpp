#pragma once

#include "contract/model.hpp"

#include <set>

namespace quadrille::contract {

/// Whether cancelling_events() can have a result for the step. It needs only the step's own participant.
[[nodiscard]] bool may_be_cancelled(const Participant& participant, const Step& step);

/// The events, such as that of a timeout, after which a saga is sure to be cancelled if this step never runs. The
/// pivot cannot be reached without the step, and the way to its compensation has no branch and no wait.
[[nodiscard]] std::set<std::string> cancelling_events(const Model& whole_file, const Step& step);

[[nodiscard]] bool is_or_triggers_pivot(const Model& whole_file, const Step& step);

}  // namespace quadrille::contract
