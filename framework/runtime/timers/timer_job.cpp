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
  if (state.failure) return put_off(rows, *state.failure);
  rows.transaction.deadlines().remove(timer_.id);
  if (timer_.attempts >= retry_.max_attempts)
    say_resumed(rows.transaction, rows.speaker, stuck_step(timer_), v1::StepResumed::HANDLED, "", rows.now);
}

void TimerJob::put_off(JobRows& rows, const Failure& failure) const {
  constexpr std::chrono::days until_an_operator_retries{36'500};
  const bool crashed = failure.kind == Failure::Kind::crashed;
  auto timer = timer_;
  timer.attempts = std::max(timer.attempts + 1, crashed ? retry_.max_attempts : 0);
  timer.due_at = rows.now + (crashed ? until_an_operator_retries : retry_.backoff.delay(timer.attempts));
  rows.transaction.deadlines().put_off(timer);
  ++rows.tally.retries[failure.reason_class];
  if (!crashed && timer.attempts != retry_.max_attempts)
    return context_.log.warn(
        "timer step failed " + std::to_string(timer.attempts) + " times, retrying later: " + failure.reason, about.log);
  auto step = stuck_step(timer);
  step.reason = failure.reason;
  step.reason_class = failure.reason_class;
  say_stuck(rows.transaction, rows.speaker, step, rows.now);
  context_.log.error("timer step is stuck: " + failure.reason, about.log);
}

}  // namespace quadrille::runtime
