// The part of Engine that watches running steps and waiting jobs.
#include "core/recurring.hpp"
#include "core/time_text.hpp"
#include "runtime/engine/engine.hpp"

namespace quadrille::runtime {
namespace {

std::string step_text(const Job& job) {
  const auto& saga = job.about.log.saga;
  return "step " + job.step_name() + (saga.empty() ? "" : " of saga " + saga);
}

/// A step that runs longer than this is reported as hanging.
constexpr std::chrono::seconds hanging_after{10};

}  // namespace

void Engine::watch(const std::stop_token& stopping) {
  constexpr std::chrono::milliseconds tick{10};
  constexpr std::chrono::milliseconds round{50};
  Instant next_round{};
  const CrashWitness witness;
  std::unique_lock lock(mutex_);
  while (!stopping.stop_requested()) {
    if (const auto* site = CrashWitness::crash()) {
      JobPtr uncounted;
      for (const auto& task : tasks_) {
        if (task.run == nullptr || &task.run->job->about != &site->job) continue;
        task.run->session.release_log();
        if (!task.is_abandoned && !task.run->job->state.has_attempt) uncounted = task.run->job;
      }
      lock.unlock();
      return record_crash(*site, uncounted);
    }
    if (context_.clock.steady() >= next_round || phase_ != Phase::running) {
      next_round = context_.clock.steady() + round;
      for (auto& task : tasks_) watch_task(task);
      if (tasks_.size() > few_tasks) Recurring::reserve_threads();
      sample();
      auto removed = remove_unwanted();
      lock.unlock();
      notify_sources(std::move(removed));
      lock.lock();
      changed_.notify_all();
    }
    start_batch();  // delays and rate limits end with time
    wake_watchdog_.wait_for(lock, stopping, scheduler_.size() == 0 ? round : tick, [] { return false; });
  }
}

void Engine::watch_task(Task& task) {
  if (task.run == nullptr || task.is_abandoned) return;
  const auto job = task.run->job;
  const auto elapsed = context_.clock.steady() - task.run->began;
  const auto timeout = timeout_of(*job, settings_.step_limits);
  if (elapsed < std::min(timeout, tuning_.chain_patience) && phase_ != Phase::aborting) return;
  if (elapsed > 2 * tuning_.longest_lock_timeout) profiles_.end_busy(*job);
  if (!std::exchange(task.is_slow, true)) {  // the other jobs of its chain go on without it
    if (task.waiter) profiles_.observe(*job, tuning_.quick, false);
    auto others = std::exchange(task.jobs, {job});
    std::erase(others, job);
    task.next = 0;
    for (const auto& other : others) {
      other->leave_chain();
      other->enter(Stage::queued);
    }
    scheduler_.settle(others);
  }
  auto own = elapsed >= timeout || phase_ == Phase::aborting ? task.run->session.abandon() : nullptr;
  if (!own) return;
  task.run->session.release_log();
  task.is_abandoned = true;
  ++abandoned_;
  const auto step = job->step_name();
  const auto reason = "step " + step +
                      (elapsed >= timeout ? " exceeded its timeout of " + duration_text(timeout)
                                          : " was still running when the instance stopped") +
                      "; its outside call may have happened";
  job->state.failure = Failure{Failure::Kind::transient, reason, ReasonClass::overload, step};
  job->state.has_timed_out = job->source.traits.durable;
  if (job->state.has_timed_out) task.counting = counting_attempt(*job, context_.leases.owner());
  context_.log.warn(reason, job->about.log);
  context_.instruments.metrics.add(telemetry::Counter::step_timeouts, {step});
  workers_->post([this, own = std::move(own), job]() mutable {
    own.reset();  // the rollback waits for the server
    settle(std::span(&job, 1));
  });
}

void Engine::record_crash(const CrashSite& site, const JobPtr& uncounted) {
  const bool is_ours = &site.part == &context_.part;
  if (is_ours)
    context_.log.error(
        (site.job.steps.empty() ? "an upcaster" : "step " + *site.job.steps.begin()) + " has crashed the process",
        site.job.log);
  change_attempts("count the crash", [&](KeyLocks& locks) {
    if (uncounted) {
      auto attempt = CrashCount().into(counting_attempt(*uncounted, context_.leases.owner()), context_.clock.now());
      attempt.expires_at = attempt.restart_at;
      locks.begin(std::span(&attempt, 1));
    }
    locks.blame(context_.leases.owner(), is_ours ? site.job.id : "");
  });
}

std::vector<JobPtr> Engine::remove_unwanted() {
  const auto now = context_.clock.steady();
  return scheduler_.remove_if([&](Job& job) {
    auto& state = job.state;
    const bool stopping = phase_ != Phase::running;
    const bool give_up = phase_ == Phase::aborting || (stopping && state.not_before > now);
    const bool moved = !state.has_attempt && !job.about.lease.empty() && !context_.leases.held(job.about.lease);
    const bool late = now >= job.about.start_by && (job.needs_run() || state.not_before > now);
    state.cancelled |= give_up || moved || late || (stopping && job.needs_run());
    if (state.cancelled) job.cancelled();
    leaves_attempts_ |= give_up && state.has_attempt;
    return give_up || (state.cancelled && !state.has_attempt);
  });
}

void Engine::report_restart_delay(const Job& job) {
  const auto& state = job.state;
  if (state.crashes.unknown < 2 || state.is_blocked || !job.needs_run()) return;
  const auto delay = std::chrono::floor<std::chrono::seconds>(state.not_before - context_.clock.steady());
  if (delay.count() <= 0) return;
  const auto text = "the process ended " + std::to_string(state.crashes.total()) + " times while " + step_text(job) +
                    " ran; it is delayed by " + duration_text(delay) + " to find out whether it is the cause";
  context_.log.warn(text, job.about.log);
  longest_restart_delay_ = std::max(longest_restart_delay_, std::pair(state.not_before, text));
}

void Engine::sample() {
  struct Count {
    double running = 0;
    double hanging = 0;
  };
  std::map<std::string, Count> counts;
  std::chrono::nanoseconds longest{};
  const auto now = context_.clock.steady();
  hanging_ = now < longest_restart_delay_.first ? longest_restart_delay_.second : "";
  for (auto& task : tasks_) {
    if (task.run == nullptr) continue;
    const auto& job = *task.run->job;
    const auto elapsed = now - task.run->began;
    const auto step = job.step_name();
    ++counts[step].running;
    // A step with its own timeout may use all of it.
    const auto timeout = timeout_of(job, settings_.step_limits);
    const bool has_own_timeout =
        settings_.step_limits.contains(step) && settings_.step_limits.at(step).timeout != StepLimit{}.timeout;
    if (elapsed < (has_own_timeout ? timeout : hanging_after)) continue;
    ++counts[step].hanging;
    task.run->session.release_log();
    if (task.is_reported && elapsed <= longest) continue;
    const auto text =
        step_text(job) + " has not returned for " + std::to_string(elapsed / std::chrono::seconds(1)) + " s";
    if (!std::exchange(task.is_reported, true)) context_.log.warn(text, job.about.log);
    if (elapsed > longest) hanging_ = text;
    longest = std::max(longest, elapsed);
  }
  const auto& metrics = context_.instruments.metrics;
  for (const auto& step : context_.part.declared().steps) {
    metrics.set(telemetry::Gauge::steps_running, counts[step.name].running, {step.name});
    metrics.set(telemetry::Gauge::steps_hanging, counts[step.name].hanging, {step.name});
  }
  metrics.set(telemetry::Gauge::jobs_queued, static_cast<double>(scheduler_.size()));
}

Engine::Health Engine::health() const {
  constexpr std::chrono::seconds failing_after{5};
  constexpr std::chrono::minutes stalled_after{1};
  const auto now = context_.clock.steady();
  const std::scoped_lock lock(mutex_);
  auto failing = scheduler_.size() > 0 && now >= failing_since_ + failing_after ? last_error_ : "";
  return {.hanging = hanging_,
          .failing = std::move(failing),
          .stalled =
              abandoned_ >= tuning_.max_step_threads || (!batches_.empty() && now >= batches_.front() + stalled_after),
          .abandoned = abandoned_};
}

void Engine::stop(std::chrono::milliseconds timeout) {
  if (!watchdog_.joinable()) return;
  std::unique_lock lock(mutex_);
  const auto idle = [this] { return scheduler_.size() == 0 && batches_.empty() && tasks_.size() == abandoned_; };
  phase_ = Phase::stopping;
  changed_.wait_for(lock, timeout, idle);
  phase_ = Phase::aborting;
  changed_.wait(lock, idle);
  const bool interrupts = abandoned_ > 0 || leaves_attempts_;
  lock.unlock();
  watchdog_ = std::jthread();
  if (interrupts)
    change_attempts("note that the stop was no crash",
                    [this](KeyLocks& locks) { locks.blame(context_.leases.owner(), ""); });
}

}  // namespace quadrille::runtime
