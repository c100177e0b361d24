#pragma once

#include "runtime/engine/job.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

/// False if the timer has been run, moved or cancelled since its poll, as by another instance.
[[nodiscard]] bool is_still_due(const Deadline& timer, const JobRows& rows);
/// Schedules the next attempt of a timer whose step has failed, and reports it as stuck after max_attempts.
void put_off_timer(JobRows& rows, const RetryPolicy& retry, Deadline timer, const Failure& failure,
                   const telemetry::Log& log, const telemetry::Fields& fields);
void finish_timer(Transaction& transaction, const Speaker& speaker, const RetryPolicy& retry, const Deadline& timer,
                  TimePoint now);

}  // namespace quadrille::runtime
