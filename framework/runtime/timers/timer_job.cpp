#include "runtime/timers/timer_job.hpp"

#include "core/trace_context.hpp"
#include "runtime/engine/jobs/pending_retry.hpp"

namespace quadrille::runtime {
namespace {

Job::Description describe_timer(const Part& part, const WaitingMessage& message) {
  const auto timer = timer_in(message);
  Job::Description about{.id = timer.id,
                         .key = timer.key,
                         .log = {.saga = timer.saga_id,
                                 .step = shown_step(message),
                                 .event = timer.causation_id,
                                 .trace = trace_id(timer.traceparent)},
                         .isolate = true,  // every instance polls it, and only one should run it
                         .has_begun = message.attempts > 0,
                         .is_retried_by_operator = message.stuck && message.attempts == 0,
                         .row_id = timer.id,
                         .row_step = timer.step};
  const auto* step = part.declared().find_step(timer.step);
  if (step == nullptr || message.waits_for == WaitsFor::removal) return about;
  about.steps = {timer.step};
  about.aggregates = {timer.key};
  about.cancels = message.kind == PendingKind::timer &&
                  std::ranges::any_of(step->emits(), [&](const auto& event) { return part.is_cancelling(event); });
  return about;
}

}  // namespace

TimerJob::TimerJob(JobSource& its_source, const Engine::Context& context, const RetryPolicy& retry,
                   WaitingMessage message)
    : Job(its_source, describe_timer(context.part, message)),
      context_(context),
      retry_(retry),
      message_(std::move(message)) {
  cause_.id = timer_.causation_id;
  cause_.traceparent = timer_.traceparent;
  if (about.steps.empty() && message_.waits_for != WaitsFor::removal)
    result.set_failure({.kind = Failure::Kind::left,
                        .reason = "waits for another version of this participant: this one has no step " + timer_.step,
                        .reason_class = ReasonClass::contract,
                        .waits_for = WaitsFor::other_version});
}

bool TimerJob::admit(JobRows& rows) {
  return message_.waits_for != WaitsFor::removal && is_as_polled(rows, message_, *this);
}

void TimerJob::decide(UnitOfWork& unit) const {
  Cause cause{timer_.key, timer_.saga_id,       timer_.causation_id, timer_.hops, timer_.traceparent,
              {},         message_.attempts + 1};
  cause.withdraws = message_.kind == PendingKind::withdrawal;
  const auto outcome = unit.run(context_.part.step(timer_.step), v1::Timer(), cause);
  context_.log.debug(outcome.recorded.empty() ? "timer step returned no event" : "timer decided", about.log);
}

void TimerJob::record(JobRows& rows) {
  const auto row = rows.find_pending(name_);
  if (row && row->waits_for == WaitsFor::removal) return record_removal(rows, *row);
  if (!result.is_admitted()) return;
  if (const auto* failure = result.failure())
    return put_off_timed(rows, retry_, message_, *this, *failure, context_.log);
  finish_message(rows, timer_queue, message_, *this, context_.log);
}

void TimerJob::record_removal(JobRows& rows, const WaitingMessage& row) const {
  finish_message(rows, timer_queue, row, *this, context_.log);
  if (!row.moved_to) return;
  auto moved = timer_in(row);
  moved.due_at = *row.moved_to;
  rows.transaction.deadlines().arm(std::span(&moved, 1));
}

void TimerJob::finished() {
  const auto* decision = result.is_admitted() ? result.decision() : nullptr;
  if (decision == nullptr || message_.kind != PendingKind::timer) return;
  const auto& metrics = context_.instruments.metrics;
  metrics.add(telemetry::Counter::deadlines_fired, {timer_.step});
  metrics.add(telemetry::Counter::deadlines_late, {timer_.step}, decision->events.empty() ? 1 : 0);
}

}  // namespace quadrille::runtime
