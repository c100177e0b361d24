#include "runtime/engine/jobs/pending_retry.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A wait is no attempt, and neither is a message that only another version of the participant can handle.
bool counts_as_attempt(const Failure& failure) {
  return failure.kind != Failure::Kind::waiting && failure.kind != Failure::Kind::left;
}

/// A compensation or a timeout has to succeed in the end, and only a resend can tell the result of an unknown call.
bool is_retried_for_ever(const WaitingMessage& message, const Job& job, const Failure& failure) {
  if (job.about.compensates || message.is_timed()) return true;
  return !failure.hopeless() && std::ranges::any_of(job.calls.records, &CallRecord::is_unknown);
}

std::string name_of_work(const WaitingMessage& message, const Job& job) {
  if (message.kind == PendingKind::timer) return "timer step";
  if (message.kind == PendingKind::withdrawal) return "withdrawal";
  return job.about.compensates ? "compensation" : "call";
}

/// `message` is as the retry policy has left it, and `is_stuck` its answer.
void log_failure(const WaitingMessage& message, const Job& job, const Failure& failure, bool is_stuck,
                 const telemetry::Log& log, const telemetry::Fields& fields) {
  const auto attempts = std::to_string(message.attempts);
  const auto& reason = failure.reason;
  if (message.state == Waiting::parked)
    return log.error((message.attempts == 1 ? "parked: " : "parked after " + attempts + " attempts: ") + reason,
                     fields);
  if (!counts_as_attempt(failure)) return log.error("stuck: " + reason, fields);
  if (!is_stuck) return log.warn("attempt " + attempts + " failed, retrying later: " + reason, fields);
  log.error(name_of_work(message, job) + " is stuck after attempt " + attempts + ", retrying: " + reason, fields);
}

}  // namespace

void put_off_message(JobRows& rows, const RetryPolicy& retry, WaitingMessage& message, const Job& job, Failure failure,
                     const telemetry::Log& log) {
  failure.reason = job.shown(std::move(failure.reason));
  auto fields = job.about.log;
  fields.saga = message.saga_id;
  if (fields.event.empty()) fields.event = message.message_id;

  const bool never_gives_up = is_retried_for_ever(message, job, failure);
  // It has passed the limit while a call was unknown. Those attempts do not count against what fails next.
  const bool has_passed_limit = message.attempts >= retry.max_attempts && !never_gives_up;
  if (has_passed_limit && counts_as_attempt(failure) && !failure.hopeless()) message.attempts = 0;
  const bool stuck = retry.note_failure(message, failure, never_gives_up, rows.now);

  if (!counts_as_attempt(failure) && !stuck) {
    const bool is_first_pause = failure.is_postponed() && message.first_failed_at == rows.now;
    return is_first_pause ? log.info(failure.reason, fields) : log.debug(failure.reason, fields);
  }
  fields.step = shown_step(message);
  fields.key = job.shown(job.about.key);
  log_failure(message, job, failure, stuck, log, fields);
  if (stuck) say_stuck(rows.transaction, rows.speaker, message, rows.now);
  auto& counts = message.state == Waiting::parked ? rows.tally.parked : rows.tally.retries;
  ++counts[message.reason_class];
}

void put_off_timed(JobRows& rows, const RetryPolicy& retry, WaitingMessage message, const Job& job, Failure failure,
                   const telemetry::Log& log) {
  failure.step = message.step;
  put_off_message(rows, retry, message, job, std::move(failure), log);
  rows.transaction.pending().put_waiting(timer_queue, std::span(&message, 1));
  rows.pending[{timer_queue, message.message_id}] = message;
}

bool is_as_polled(JobRows& rows, const WaitingMessage& polled, const Job& job) {
  const auto& row = rows.find_pending({timer_queue, polled.message_id});
  if (!row || row->state == Waiting::parked || row->waits_for == WaitsFor::removal) return false;
  if (row->attempts != polled.attempts || row->stuck != polled.stuck) return false;
  // A wait moves the due time without counting an attempt. A step that has run meanwhile is still recorded.
  const bool has_run = job.result.decision() != nullptr || job.result.failure() != nullptr;
  return has_run || row->due_at <= std::max(polled.due_at, rows.now);
}

void finish_message(JobRows& rows, const std::string& queue, const WaitingMessage& message, const Job& job,
                    const telemetry::Log& log) {
  rows.remove_pending({queue, message.message_id});
  if (!message.stuck) return;
  say_resumed(rows.transaction, rows.speaker, message, v1::StepResumed::HANDLED, "", rows.now);
  ++rows.tally.resumed;
  auto fields = job.about.log;
  fields.saga = job.saga_id();
  log.info("no longer stuck", fields);
}

}  // namespace quadrille::runtime
