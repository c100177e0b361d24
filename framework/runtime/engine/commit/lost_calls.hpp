#pragma once

#include "runtime/engine/jobs/job.hpp"

namespace quadrille::runtime {

/// Ends the open calls on the job's aggregates whose step nothing will run again: it has committed without them,
/// or its timer was cancelled. They stay listed as unknown, and hold nothing up.
void end_lost_calls(const Part& part, const Job& job, std::span<const JobPtr> batch, JobRows& rows);

}  // namespace quadrille::runtime
