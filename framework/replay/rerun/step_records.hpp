#pragma once

#include "replay/rerun/plan.hpp"

#include <map>

namespace quadrille::rerun {

/// The payloads with which operators retried events at a participant, by event id. An entry is empty if the case shows
/// an edit but lacks its content.
[[nodiscard]] std::map<std::string, std::optional<std::string>> edited_payloads(const casefile::v1::Case& one,
                                                                                const std::string& participant);

/// Gives each run its step record, and adds the runs that recorded no event. `one` must outlive the plan.
void attach_step_records(const runtime::Part& part, const casefile::v1::Case& one, Plan& plan);

/// Gives the run the trigger that its record had, if an operator has edited that message since.
void undo_later_edits(const runtime::Part& part, const casefile::v1::Case& one, PlannedRun& run);

}  // namespace quadrille::rerun
