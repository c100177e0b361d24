#pragma once

#include "core/event.hpp"
#include "quadrille/casefile/v1/case.pb.h"
#include "replay/casefile/shared_past.hpp"
#include "runtime/steps/part.hpp"

#include <map>
#include <set>

/// Reads a recording for a rerun, also one whose step records have expired or were left out.
namespace quadrille::rerun {

/// A case as one participant reruns it.
struct Recording {
  /// Each of its step records has an outcome.
  casefile::v1::Case completed;
  /// By trigger and step: the errors of stuck steps, which their events still show when their records have expired.
  std::map<std::pair<std::string, std::string>, std::string> stuck_errors;
  casefile::Past past{};  ///< of the participant's own streams
};

[[nodiscard]] Recording read_recording(const runtime::Part& part, const casefile::v1::Case& one,
                                       casefile::Past past = {});

/// What the record lacks for a rerun, if its step has used a function for outside calls that no longer exists.
/// Otherwise empty.
[[nodiscard]] std::string missing_in(const control::v1::StepRecord& record);

/// A command without a step record, made of the fields of the same name in the event that its step has recorded.
struct RebuiltCommand {
  runtime::MessagePtr command;
  std::set<std::string> unknown_fields;
};

/// Throws if the event cannot be read.
[[nodiscard]] RebuiltCommand rebuild_command(const runtime::Part& part, const contract::Step& step,
                                             const Event& recorded);

}  // namespace quadrille::rerun
