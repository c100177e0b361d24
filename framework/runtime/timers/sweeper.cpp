#include "runtime/timers/sweeper.hpp"

#include "core/reason.hpp"
#include "core/trace_context.hpp"
#include "quadrille/error.hpp"
#include "runtime/commands/command_job.hpp"
#include "runtime/common/ends_process.hpp"
#include "runtime/common/fault_point.hpp"
#include "runtime/steps/exports.hpp"
#include "runtime/steps/supervision.hpp"
#include "runtime/timers/timer_job.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <utility>

namespace quadrille::runtime {

Sweeper::Sweeper(Engine& engine, const RetryPolicy& retry, Settings settings)
    : JobSource({"timers", FaultPoint::timer_recorded, FaultPoint::timer_over}),
      engine_(engine),
      part_(engine.context().part),
      store_(engine.context().store),
      clock_(engine.context().clock),
      log_(engine.context().log),
      instruments_(engine.context().instruments),
      retry_(retry),
      settings_(std::move(settings)),
      started_at_(clock_.now()),
      unclaimed_(engine),
      next_housekeeping_(clock_.steady()),
      next_sample_(next_housekeeping_) {
  if (engine.settings().drive == Drive::threads)
    thread_ = std::jthread([this](const std::stop_token& stopping) { run(stopping); });
}

void Sweeper::run(const std::stop_token& stopping) {
  while (!stopping.stop_requested()) {
    const auto pause = step();
    if (!pause) return;
    polled_.wait(stopping, *pause);
  }
}

std::optional<std::chrono::milliseconds> Sweeper::step() {
  instruments_.heartbeats.beat(telemetry::Loop::sweeper);
  try {
    if (clock_.steady() >= next_sample_) {
      next_sample_ = clock_.steady() + settings_.sampling;
      store_.rest_what_is_behind();
      sample();
    }
    unclaimed_.report();
    if (sweep() > 0) return std::chrono::milliseconds(0);
    if (clock_.steady() >= next_housekeeping_) {
      next_housekeeping_ = clock_.steady() + settings_.housekeeping;
      store_.maintain();
    }
  } catch (const std::exception& error) {
    if (ends_process(error)) {
      engine_.context().stopper.stop_because(error.what());
      return std::nullopt;
    }
    log_.warn(std::string("timer worker: ") + error.what());
  }
  return settings_.interval;
}

std::size_t Sweeper::sweep() {
  const auto running = polled_.snapshot();
  // Timers of a newer version of the participant wait for an instance that has their steps.
  std::vector<std::string> steps;
  std::size_t limit = engine_.settings().batch;
  for (const auto& step : part_.declared().steps) {
    const std::size_t count = std::ranges::count_if(running, [&](const auto& job) { return job.second == step.name; });
    if (count >= PolledJobs::capacity) continue;
    steps.push_back(step.start == contract::Start::command ? resume_timer_of(step.name) : step.name);
    limit += count;
  }
  if (steps.empty()) return 0;
  const auto due_by = polled_.due_by(clock_.now(), engine_.handler().newer() != nullptr);
  std::vector<Deadline> due;
  // A step with a heap of older timers fills the answer, so the others are asked for again without it.
  while (!steps.empty()) {
    auto found = store_.begin()->deadlines().take_due(due_by, limit, steps);
    if (found.size() < limit) {
      std::ranges::move(found, std::back_inserter(due));
      break;
    }
    const auto heap =
        std::ranges::max(steps, {}, [&](const auto& step) { return std::ranges::count(found, step, &Deadline::step); });
    std::ranges::copy_if(found, std::back_inserter(due), [&](const Deadline& timer) { return timer.step == heap; });
    std::erase(steps, heap);
  }
  std::vector<JobPtr> jobs;
  for (auto& timer : due) {
    if (running.contains(timer.id)) continue;
    if (part_.declared().find_step(timer.step) == nullptr) {
      if (auto job = CommandJob::resume(*this, engine_.context(), retry_, timer)) jobs.push_back(std::move(job));
      continue;
    }
    // A timer that was due before this process started may have crashed its predecessor.
    const bool isolate = timer.attempts > 0 || timer.due_at <= started_at_;
    jobs.push_back(std::make_shared<TimerJob>(*this, engine_.context(), retry_, std::move(timer), isolate));
  }
  polled_.add(jobs);
  engine_.submit(jobs);
  engine_.drain();
  return jobs.size();
}

void Sweeper::finished(std::span<const JobPtr> jobs) {
  for (const auto& job : jobs) {
    if (job->state.cancelled || job->state.not_admitted || !job->state.decision || !job->about.request_key.empty())
      continue;
    instruments_.metrics.add(telemetry::Counter::deadlines_fired, {job->step_name()});
    instruments_.metrics.add(telemetry::Counter::deadlines_late, {job->step_name()},
                             job->state.decision->events.empty() ? 1 : 0);
  }
  polled_.remove(jobs);
}

void Sweeper::sample() {
  constexpr std::uint64_t most_counted = 100'000;
  constexpr std::size_t most_holds = 1000;
  const auto& metrics = instruments_.metrics;
  metrics.set(telemetry::Gauge::slot_lag, static_cast<double>(settings_.log_kept().value_or(0)));
  const auto transaction = store_.begin();
  const auto backlog = transaction->outbox().backlog(most_counted);
  metrics.set(telemetry::Gauge::outbox_pending, static_cast<double>(backlog.entries));
  const auto age = backlog.oldest ? std::chrono::duration<double>(clock_.now() - *backlog.oldest).count() : 0;
  metrics.set(telemetry::Gauge::outbox_oldest_age, std::max(0.0, age));
  std::map<std::string_view, std::uint64_t> waiting{{"retry", 0}, {"gap", 0}, {"behind", 0}, {"parked", 0}};
  std::map<ReasonClass, std::uint64_t> stuck;
  for (const auto reason : all_reason_classes) stuck[reason] = 0;
  for (const auto& queue : queues_of(part_.name()))
    for (const auto& count : transaction->inbox().count_waiting(queue, most_counted)) {
      waiting[name_of(count.state)] += count.messages;
      if (count.stuck) stuck[count.reason_class] += count.messages;
    }
  for (const auto& [state, count] : waiting)
    metrics.set(telemetry::Gauge::waiting_messages, static_cast<double>(count), {state});
  for (const auto& [reason, count] : stuck)
    metrics.set(telemetry::Gauge::stuck_messages, static_cast<double>(count), {name_of(reason)});
  metrics.set(telemetry::Gauge::calls_unknown,
              static_cast<double>(unknown_calls(*transaction, clock_.now(), most_holds).size()));
  const auto expired = transaction->quantities().expired(clock_.now(), most_holds);
  metrics.set(telemetry::Gauge::holds_expired, static_cast<double>(expired.size()));
  for (const auto& hold : expired)
    if (hold.expires_at > reported_until_)
      log_.warn(
          std::to_string(hold.amount) + " of " + hold.resource + " is held past its time or after the end of its saga",
          {.saga = hold.holder});
  if (!expired.empty()) reported_until_ = expired.back().expires_at;
}

}  // namespace quadrille::runtime
