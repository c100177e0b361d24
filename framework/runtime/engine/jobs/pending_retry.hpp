#pragma once

#include "runtime/engine/jobs/job.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

/// Schedules the next attempt of the job's message or parks it, and reports that. The caller stores the message.
void put_off_message(JobRows& rows, const RetryPolicy& retry, WaitingMessage& message, const Job& job, Failure failure,
                     const telemetry::Log& log);

/// The same for a message of `timer_queue`, which this stores.
void put_off_timed(JobRows& rows, const RetryPolicy& retry, WaitingMessage message, const Job& job, Failure failure,
                   const telemetry::Log& log);

/// False if another instance, a step or an operator has acted on a message of `timer_queue` since the job's poll. Locks
/// its row.
[[nodiscard]] bool is_as_polled(JobRows& rows, const WaitingMessage& polled, const Job& job);

/// Removes a message that is handled, and reports that it is no longer stuck.
void finish_message(JobRows& rows, const std::string& queue, const WaitingMessage& message, const Job& job,
                    const telemetry::Log& log);

}  // namespace quadrille::runtime
