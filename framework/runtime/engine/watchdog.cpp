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

std::string exclusive_text(const Job& job) {
  return step_text(job) + " runs alone, to find out whether it crashed the process";
}

}  // namespace

void Engine::watch(const std::stop_token& stopping) {
  constexpr std::chrono::milliseconds tick{10};
  constexpr std::chrono::milliseconds round{50};
  Instant next_round{};
  const CrashWitness witness;
  std::unique_lock lock(mutex_);
  while (!stopping.stop_requested()) {
    if (const auto* site = CrashWitness::crash()) {
      JobPtr crashed;
      for (const auto& task : tasks_)
        if (auto job = task->session.watch().job; job && &job->about == &site->job) crashed = std::move(job);
      lock.unlock();
      return record_crash(*site, crashed);
    }
    if (context_.clock.steady() >= next_round || phase_ != Phase::running) {
      next_round = context_.clock.steady() + round;
      for (const auto& task : tasks_) watch_task(task);
      if (tasks_.size() > few_tasks) Recurring::reserve_threads();
      if (scheduler_.crashes().is_paused()) environment_.orphans.restart_grace();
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

void Engine::watch_task(const TaskPtr& task) {
  const auto seen = task->session.watch();
  if (!seen.job || seen.mode == StepSession::Mode::abandoned) return;
  const auto timeout = timeout_of(*seen.job, settings_.step_limits);
  if (scheduler_.crashes().is_overdue(*seen.job, context_.clock.steady()) && !std::exchange(task->is_excused, true))
    workers_->post([this, task] { excuse(task); });
  const bool evict = seen.mode == StepSession::Mode::batch;
  if (seen.own_time >= StepProfiles::batch_patience || seen.elapsed > 2 * longest_lock_timeout)
    profiles_.end_trial(*seen.job);
  // Evicting a step that depends on its batch repeats the step, so it gets more time.
  const bool overdue = evict ? seen.own_time >= StepProfiles::batch_patience * (seen.depends_on_batch ? 10 : 1)
                             : seen.elapsed >= timeout;
  if (!overdue && phase_ != Phase::aborting) return;
  auto revoked = task->session.revoke(seen.job);
  if (!revoked) return;
  profiles_.observe(*seen.job, {.own_time = seen.own_time});
  std::vector<JobPtr> jobs{seen.job};
  if (evict) {
    jobs = task->jobs;
    std::erase(jobs, seen.job);
    batches_.remove(task);
  } else {
    abandoned_.insert(task);
    const auto step = seen.job->step_name();
    const auto reason = "step " + step +
                        (overdue ? " exceeded its timeout of " + duration_text(timeout)
                                 : " was still running when the instance stopped") +
                        "; its outside call may have happened";
    seen.job->state.failure = Failure{Failure::Kind::transient, reason, ReasonClass::overload, step};
    context_.log.warn(reason, seen.job->about.log);
    context_.instruments.metrics.add(telemetry::Counter::step_timeouts, {step});
  }
  workers_->post([this, revoked = std::move(revoked), jobs = std::move(jobs)]() mutable {
    revoked.reset();  // the rollback waits for the server
    settle(jobs);
  });
}

void Engine::record_crash(const CrashSite& site, const JobPtr& job) try {
  const bool is_ours = &site.part == &context_.part;
  if (is_ours)
    context_.log.error(
        (site.job.steps.empty() ? "an upcaster" : "step " + *site.job.steps.begin()) + " has crashed the process",
        site.job.log);
  blame(is_ours ? site.job.id : "");
  if (!job) return;
  const auto transaction = context_.store.begin();
  // Its timeouts have parked it, and an operator's retry starts with no count.
  if (const auto row = transaction->pending().find_waiting(context_.part.name(), job->about.id);
      row && row->state == Waiting::parked)
    return;
  KeyGuard guard(transaction->key_locks(), environment_.orphans, std::span(&job, 1), context_.leases.owner(),
                 environment_.max_crashes);
  guard.count_crash(*job, context_.clock.now());
  guard.write();
  transaction->commit();
} catch (const std::exception& error) {
  context_.log.warn(std::string("cannot count the crash: ") + error.what());
}

void Engine::blame(const std::string& job) const try {
  const auto transaction = context_.store.begin();
  transaction->key_locks().blame(context_.leases.owner(), job);
  transaction->commit();
} catch (const std::exception& error) {
  context_.log.warn(std::string("cannot store why the running steps were interrupted: ") + error.what());
}

void Engine::excuse(const TaskPtr& task) try {
  const auto& job = *task->jobs.front();
  const auto transaction = context_.store.begin();
  transaction->key_locks().excuse(context_.leases.owner(), job.about.id);
  transaction->commit();
  const std::scoped_lock lock(mutex_);
  scheduler_.crashes().release(job);
} catch (const std::exception&) {
  const std::scoped_lock lock(mutex_);
  task->is_excused = false;  // the watchdog tries again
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
    return give_up || (state.cancelled && !state.has_attempt);
  });
}

void Engine::report_search(const Job& job) {
  const auto& state = job.state;
  if (state.interruptions == 0 || state.blame != KeyLocks::Blame::unknown) return;
  if (job.stage() == Stage::calling && state.is_exclusive) return context_.log.warn(exclusive_text(job), job.about.log);
  const auto delay = std::chrono::floor<std::chrono::seconds>(state.not_before - context_.clock.steady());
  if (state.interruptions < 2 || delay.count() <= 0 || job.stage() != Stage::queued) return;
  const auto text = "the process ended " + std::to_string(state.interruptions) + " times while " + step_text(job) +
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
  hanging_ = context_.clock.steady() < longest_restart_delay_.first ? longest_restart_delay_.second : "";
  for (const auto& task : tasks_) {
    const auto seen = task->session.watch();
    if (!seen.job) continue;
    const auto step = seen.job->step_name();
    ++counts[step].running;
    // A step with its own timeout may use all of it.
    const auto timeout = timeout_of(*seen.job, settings_.step_limits);
    const bool has_own_timeout =
        settings_.step_limits.contains(step) && settings_.step_limits.at(step).timeout != StepLimit{}.timeout;
    if (seen.elapsed < (has_own_timeout ? timeout : hanging_after)) continue;
    ++counts[step].hanging;
    if (task->reported && seen.elapsed <= longest) continue;
    const auto text =
        step_text(*seen.job) + " has not returned for " + std::to_string(seen.elapsed / std::chrono::seconds(1)) + " s";
    if (!std::exchange(task->reported, true)) context_.log.warn(text, seen.job->about.log);
    if (seen.elapsed > longest) hanging_ = text;
    longest = std::max(longest, seen.elapsed);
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
  if (const auto* job = scheduler_.crashes().paused_for(now - hanging_after)) failing = exclusive_text(*job);
  return {.hanging = hanging_,
          .failing = std::move(failing),
          .stalled = abandoned_.size() >= max_step_threads ||
                     (!batches_.empty() && now >= batches_.front()->began + stalled_after),
          .abandoned = abandoned_.size()};
}

void Engine::stop(std::chrono::milliseconds timeout) {
  if (!watchdog_.joinable()) return;
  std::unique_lock lock(mutex_);
  const auto idle = [this] { return scheduler_.size() == 0 && tasks_.size() == abandoned_.size(); };
  phase_ = Phase::stopping;
  changed_.wait_for(lock, timeout, idle);
  phase_ = Phase::aborting;
  changed_.wait(lock, idle);
  const bool interrupts = !abandoned_.empty();
  lock.unlock();
  watchdog_ = std::jthread();
  if (interrupts) blame("");
}

}  // namespace quadrille::runtime
