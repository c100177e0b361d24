#include "runtime/timers/timer_job.hpp"

#include "core/trace_context.hpp"

#include <algorithm>

namespace quadrille::runtime {

TimerJob::TimerJob(JobSource& its_source, const Engine::Context& context, const RetryPolicy& retry, Deadline timer,
                   bool isolate)
    : Job(its_source, {.id = timer.id,
                       .key = timer.key,
                       .steps = {timer.step},
                       .aggregates = {timer.key},
                       .log = {.saga = timer.saga_id,
                               .step = timer.step,
                               .event = timer.causation_id,
                               .trace = trace_id(timer.traceparent)},
                       .isolate = isolate}),
      context_(context),
      retry_(retry),
      timer_(std::move(timer)) {}

bool TimerJob::admit(JobRows& rows) {
  const auto row = rows.timers.find(timer_.id);  // another instance may have run it since the poll
  return row != rows.timers.end() && row->second.attempts == timer_.attempts &&
         row->second.due_at <= std::max(timer_.due_at, rows.now);
}

void TimerJob::decide(UnitOfWork& unit) const {
  const auto result = unit.run(
      context_.part.step(timer_.step), v1::Timer(),
      {timer_.key, timer_.saga_id, timer_.causation_id, timer_.hops, timer_.traceparent, {}, timer_.attempts + 1});
  context_.log.debug(result.recorded.empty() ? "timer step returned no event" : "timer decided", about.log);
}

void TimerJob::record(JobRows& rows, bool admitted) {
  if (!admitted) return;
  if (state.failure) return put_off_timer(rows, retry_, timer_, *state.failure, context_.log, about.log);
  finish_timer(rows.transaction, rows.speaker, retry_, timer_, rows.now);
}

void finish_timer(Transaction& transaction, const Speaker& speaker, const RetryPolicy& retry, const Deadline& timer,
                  TimePoint now) {
  transaction.deadlines().remove(timer.id);
  if (timer.attempts >= retry.max_attempts)
    say_resumed(transaction, speaker, stuck_step(timer), v1::StepResumed::HANDLED, "", now);
}

void put_off_timer(JobRows& rows, const RetryPolicy& retry, Deadline timer, const Failure& failure,
                   const telemetry::Log& log, const telemetry::Fields& fields) {
  constexpr std::chrono::days until_an_operator_retries{36'500};
  auto& deadlines = rows.transaction.deadlines();
  if (failure.kind == Failure::Kind::waiting) {
    timer.due_at = rows.now + failure.delay;
    deadlines.remove(timer.id);  // put_off() would need one more attempt
    deadlines.arm(std::span(&timer, 1));
    if (timer.attempts > 0) deadlines.put_off(timer);
    return log.debug(failure.reason, fields);
  }
  const bool crashed = failure.kind == Failure::Kind::crashed;
  timer.attempts = std::max(timer.attempts + 1, crashed ? retry.max_attempts : 0);
  timer.due_at = rows.now + (crashed ? until_an_operator_retries : retry.backoff.delay(timer.attempts));
  deadlines.put_off(timer);
  ++rows.tally.retries[failure.reason_class];
  if (!crashed && timer.attempts != retry.max_attempts)
    return log.warn("timer step failed " + std::to_string(timer.attempts) + " times, retrying later: " + failure.reason,
                    fields);
  auto step = stuck_step(timer);
  step.reason = failure.reason;
  step.reason_class = failure.reason_class;
  say_stuck(rows.transaction, rows.speaker, step, rows.now);
  log.error("timer step is stuck: " + failure.reason, fields);
}

}  // namespace quadrille::runtime
