#pragma once

#include "runtime/engine/jobs/job.hpp"

namespace quadrille::runtime {

/// The run that stands for a job's failed attempt in step records and spans. If the failure has no run, as after a
/// timeout or a crash, or before a step began, this one yields only a span.
[[nodiscard]] std::shared_ptr<RecordedRun> failed_attempt(const Part& part, const Job& job, const Failure& failure);

}  // namespace quadrille::runtime
