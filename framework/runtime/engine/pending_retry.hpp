#pragma once

#include "runtime/engine/job.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

/// Schedules the next attempt of the job's message or parks it, and reports that. The caller stores the message.
void put_off_message(JobRows& rows, const RetryPolicy& retry, WaitingMessage& message, const Job& job, Failure failure,
                     const telemetry::Log& log);

/// Removes a message that is handled, and reports that it is no longer stuck.
void finish_message(JobRows& rows, const std::string& queue, const WaitingMessage& message, const Job& job,
                    const telemetry::Log& log);

}  // namespace quadrille::runtime
