#include "runtime/engine/engine.hpp"

#include "core/backoff.hpp"
#include "core/recurring.hpp"
#include "core/time_text.hpp"
#include "runtime/engine/crashes/crash_notes.hpp"

#include <algorithm>
#include <system_error>

namespace quadrille::runtime {
namespace {

/// One crash may have any cause, and each further one takes the whole instance down.
std::uint32_t max_crashes_for(std::uint32_t max_attempts) { return std::clamp(max_attempts, 2U, 5U); }

const Backoff while_blocked{std::chrono::milliseconds(4), std::chrono::milliseconds(500)};
const Backoff while_caller_waits{std::chrono::milliseconds(2), std::chrono::milliseconds(16)};

/// With more tasks than this, the periodic work reserves its threads, because steps might use up the process's limit.
constexpr std::size_t few_tasks = 8;

void check_step_limits(const Part& part, const StepLimits& limits) {
  for (const auto& [name, limit] : limits) {
    if (name == all_steps || part.declared().find_step(name) != nullptr) continue;
    std::string names;
    for (const auto& step : part.declared().steps) names += (names.empty() ? "" : ", ") + step.name;
    throw Error(Disposition::stop,
                "setting step-limit: " + part.name() + " has no step '" + name + "'; its steps are " + names);
  }
}

void delay_blocked_job(Job& job, Instant now) {
  const auto& backoff = job.is_durable() ? while_blocked : while_caller_waits;
  job.retries.delay_until(now + backoff.delay(job.retries.delays() + 1));
}

/// A job never fails for its conflicts, so the log has to show one that another program keeps from committing.
void delay_after_conflict(Job& job, const EngineContext& context) {
  constexpr std::uint32_t at_once = 8;
  constexpr std::uint32_t between_warnings = 100;
  const auto delays = job.retries.delays();
  const auto now = context.clock.steady();
  job.retries.delay_until(delays < at_once ? now : now + while_caller_waits.delay(delays - at_once + 1));
  if ((delays + 1) % between_warnings != 0) return;
  context.log.warn("step " + job.step_name() +
                       " keeps conflicting with other transactions, and runs again; change a busy row with a "
                       "relative UPDATE, in a step without a SELECT",
                   job.about.log);
}

/// A cancelled job that has an attempt stays in the engine until a transaction has ended that.
bool may_leave_unrecorded(const Job& job) { return job.result.is_cancelled() && !job.attempt.exists(); }

void notify_sources(std::vector<JobPtr> jobs) {
  for (const auto& job : jobs) job->finished();
  for (auto first = jobs.begin(); first != jobs.end();) {
    auto& source = (*first)->source;
    const auto last = std::partition(first, jobs.end(), [&](const JobPtr& job) { return &job->source == &source; });
    source.finished({first, last});
    first = last;
  }
}

}  // namespace

Engine::Engine(Context context, Settings settings)
    : context_(std::move(context)),
      settings_(std::move(settings)),
      handler_(context_.part, context_.log),
      environment_{context_.part,
                   handler_,
                   context_.store,
                   context_.leases,
                   context_.clock,
                   tuning_,
                   settings_.limits,
                   settings_.step_limits,
                   max_crashes_for(settings_.max_attempts),
                   std::max(1, settings_.database_connections - tuning_.reserved_connections),
                   {context_.part, settings_.notice_steps}},
      committer_(context_, environment_,
                 [this](const std::string& error, Instant when) {
                   const std::scoped_lock lock(mutex_);
                   health_.note_error(error, when);
                 }),
      // Jobs that wait for locks get half of the connections, so that the others can still run.
      profiles_(settings_.step_limits, tuning_, /*max_busy=*/std::max(1, environment_.step_connections / 2)),
      scheduler_(profiles_) {
  check_step_limits(context_.part, settings_.step_limits);
  if (settings_.drive == Drive::steps) return;
  follow_operator_limits();  // a paused step must not run after a restart
  workers_ = std::make_unique<WorkerPool>(SIZE_MAX);
  // The first step may crash before this thread has run, so the witness exists from now until the thread ends.
  watchdog_ = std::jthread(
      [this, witness = std::make_unique<CrashWitness>()](const std::stop_token& stopping) { watch(stopping); });
}

Engine::~Engine() {
  const std::scoped_lock lock(mutex_);
  phase_ = Phase::aborting;
}

void Engine::submit(std::vector<JobPtr> jobs) {
  const std::scoped_lock lock(mutex_);
  const auto now = context_.clock.steady();
  for (auto& job : jobs) scheduler_.add(std::move(job), now);
  start_batch();
}

bool Engine::await_room(const JobSource& source, std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  const auto has_room = [&] {
    const auto [jobs, bytes] = scheduler_.load_of(source);
    if (jobs >= tuning_.max_queued_jobs || bytes >= tuning_.max_queued_bytes) return false;
    // While batches are full, more than two of them in the queue would only add to each job's wait.
    return !saturating_.contains(&source) || jobs < tasks_.size() + 2 * settings_.batch;
  };
  return settings_.drive == Drive::steps || changed_.wait_for(lock, timeout, has_room);
}

std::vector<JobPtr> Engine::withdraw_held_up(std::chrono::milliseconds time,
                                             const std::function<bool(const Job&)>& matches) {
  const std::scoped_lock lock(mutex_);
  if (health_.has_error()) return {};  // they wait for the database, and could not be stored either
  return scheduler_.remove_held_up(context_.clock.steady() - time, matches);
}

std::vector<JobPtr> Engine::slow_jobs(std::chrono::milliseconds time) const {
  const std::scoped_lock lock(mutex_);
  const auto since = context_.clock.steady() - time;
  auto jobs = health_.has_error() ? std::vector<JobPtr>() : scheduler_.delayed(since);
  for (const auto& task : tasks_)
    if (task.run != nullptr && task.run->began <= since && !task.run->session.calls_serially())
      jobs.push_back(task.run->job);
  return jobs;
}

void Engine::follow_operator_limits() {
  auto limits = context_.store.begin()->deployments().step_limits();
  std::erase_if(limits,
                [this](const auto& limit) { return context_.part.declared().find_step(limit.step) == nullptr; });
  const std::scoped_lock lock(mutex_);
  if (limits == operator_limits_) return;
  operator_limits_ = std::move(limits);
  profiles_.set_limits(with_operator_limits(settings_.step_limits, operator_limits_, context_.part.declared()));
}

StepLimits Engine::step_limits() const {
  const std::scoped_lock lock(mutex_);
  return profiles_.limits();
}

bool Engine::has_had_limit(const std::string& step) const {
  const std::scoped_lock lock(mutex_);
  return settings_.step_limits.contains(step) || std::ranges::contains(operator_limits_, step, &OperatorLimit::step);
}

std::map<std::string, std::size_t> Engine::room_for_backlog() {
  const std::scoped_lock lock(mutex_);
  auto ready = scheduler_.ready_backlog(context_.clock.steady());
  std::map<std::string, std::size_t> room;
  for (const auto& [step, limit] : profiles_.limits()) {
    const auto rate = profiles_.rate_of(step);
    const auto soon = rate > 0 ? static_cast<std::size_t>(rate) + 1 : 2 * settings_.batch;
    const bool has_enough = 2 * ready[step] > soon;  // few large polls instead of many small ones
    room[step] = has_enough || limit.is_paused() ? 0 : soon - ready[step];
  }
  return room;
}

bool Engine::may_take_long(const Job& job) {
  const std::scoped_lock lock(mutex_);
  return profiles_.has_limit(job.about.steps) || profiles_.habits_of(job).is_slow;
}

void Engine::share_rates(double of_partitions) {
  const auto instances = static_cast<double>(std::max<std::size_t>(context_.leases.instances(), 1));
  const std::scoped_lock lock(mutex_);
  for (const auto& [name, limit] : profiles_.limits()) {
    if (limit.total_rate == 0) continue;
    const auto start = context_.part.step(name).declared->start;
    const bool runs_anywhere = start == contract::Start::command || start == contract::Start::timer;
    profiles_.share_rate(name, runs_anywhere ? 1 / instances : of_partitions);
  }
}

void Engine::drain(const std::string& only_key) {
  for (bool goes_on = settings_.drive == Drive::steps; goes_on;) goes_on = run_batch(only_key);
}

std::optional<Instant> Engine::next_start() const {
  const std::scoped_lock lock(mutex_);
  return scheduler_.next_start();
}

Engine::Health Engine::health() const {
  constexpr std::chrono::minutes stalled_after{1};
  const auto now = context_.clock.steady();
  const std::scoped_lock lock(mutex_);
  const bool has_no_thread_left = abandoned_ >= tuning_.max_step_threads;
  const bool batch_does_not_end = !batches_.empty() && now >= batches_.front() + stalled_after;
  return {.hanging = health_.hanging(),
          .failing = scheduler_.size() > 0 ? health_.lasting_error(now) : "",
          .stalled = has_no_thread_left || batch_does_not_end,
          .abandoned = abandoned_};
}

void Engine::stop(std::chrono::milliseconds timeout) {
  if (!watchdog_.joinable()) return;
  std::unique_lock lock(mutex_);
  const auto is_idle = [this] { return scheduler_.size() == 0 && batches_.empty() && tasks_.size() == abandoned_; };
  phase_ = Phase::stopping;
  changed_.wait_for(lock, timeout, is_idle);
  phase_ = Phase::aborting;
  changed_.wait(lock, is_idle);
  const bool has_interrupted_jobs = abandoned_ > 0 || leaves_attempts_;
  lock.unlock();
  watchdog_ = std::jthread();
  if (has_interrupted_jobs) note_orderly_stop(context_);
}

// Batches

void Engine::start_batch() {
  if (settings_.drive == Drive::steps || phase_ == Phase::aborting) return;
  // Jobs that arrive during a commit form the next batch. A second batch starts only if the first is held up, because
  // concurrent batches would wait for each other's resources.
  if (is_batch_posted_ || batches_.size() > 1) return;
  const auto now = context_.clock.steady();
  if (!batches_.empty() && now < batches_.front() + tuning_.second_batch_after) return;
  const ConnectionQueues queues{environment_.sql_connections.has_waiters(),
                                environment_.slow_connections.has_waiters()};
  if (!scheduler_.needs_batch(settings_.batch, now, queues)) return saturating_.clear();  // the watchdog asks again
  is_batch_posted_ = true;
  workers_->post([this] { run_batch(); });
}

bool Engine::may_launch_steps() {
  if (phase_ != Phase::running || tasks_.size() >= tuning_.max_step_threads) return false;
  // A step that has timed out still has the service object. Another would wait for it, and time out as well.
  const auto all = settings_.step_limits.find(all_steps);
  const bool runs_one_step_at_a_time = all != settings_.step_limits.end() && all->second.concurrency == 1;
  if (runs_one_step_at_a_time && abandoned_ > 0) return false;
  return !step_workers_.is_starved();
}

bool Engine::run_batch(const std::string& only_key) {
  std::vector<JobPtr> jobs;  // freed after the mutex
  std::unique_lock lock(mutex_);
  is_batch_posted_ = false;
  if (phase_ == Phase::aborting || CrashWitness::crash() != nullptr) return false;
  const auto began = context_.clock.steady();
  jobs = scheduler_.take({settings_.batch, may_launch_steps(), only_key}, began);
  // A full batch shows that its sources have more work than the engine can take.
  saturating_.clear();
  if (jobs.size() >= settings_.batch)
    for (const auto& job : jobs) saturating_.insert(&job->source);
  if (jobs.empty()) return false;

  const auto batch = batches_.insert(batches_.end(), began);
  lock.unlock();
  const bool has_committed = transact(jobs, nullptr);
  lock.lock();
  // The batch still counts as running during its pause, so the jobs that arrive meanwhile form a larger one.
  if (has_committed && settings_.drive == Drive::threads)
    if (const auto pause = pace_.after(context_.clock.steady() - began, jobs.size()); pause.count() > 0) {
      lock.unlock();
      std::this_thread::sleep_for(pause);
      lock.lock();
    }
  batches_.erase(batch);
  changed_.notify_all();
  start_batch();
  return true;
}

bool Engine::transact(std::span<const JobPtr> jobs, std::shared_ptr<StepSession::OwnTransaction> own) {
  std::set<JobPtr> with_workers;
  Chains late;
  const bool has_committed = committer_.commit(jobs, std::move(own), [&](Chains chains) {
    with_workers.merge(run_briefly(std::move(chains), late));
    return with_workers;
  });
  // A job that has only been loaded goes to a worker now. One that is still with a worker is settled by that worker.
  std::vector<JobPtr> loaded;
  std::vector<JobPtr> others;
  for (const auto& job : jobs) {
    if (with_workers.contains(job)) continue;
    if (job->stage() == Stage::running)
      loaded.push_back(job);
    else
      others.push_back(job);
  }
  settle(others);
  launch(std::move(late));
  launch(chains_of(loaded));
  return has_committed;
}

void Engine::settle(std::span<const JobPtr> jobs) {
  const bool has_committed = std::ranges::contains(jobs, Stage::done, &Job::stage);
  std::vector<JobPtr> finished;
  for (const auto& job : jobs) {
    if (job->attempt.is_blocked()) delay_blocked_job(*job, context_.clock.steady());
    stop_on_fatal_failure(*job);
    if (job->result.is_cancelled()) {
      job->cancelled();
      if (job->result.failure() != nullptr) job->result.write_log();
    }
    if (job->stage() != Stage::done) job->enter(may_leave_unrecorded(*job) ? Stage::done : Stage::queued);
    if (job->stage() == Stage::done) finished.push_back(job);
  }
  notify_sources(std::move(finished));

  const std::scoped_lock lock(mutex_);
  for (const auto& job : jobs) {
    health_.note_restart_delay(*job);
    learn_from_reruns(*job);
  }
  scheduler_.settle(jobs);
  if (has_committed || scheduler_.size() == 0) health_.forget_error();
}

void Engine::stop_on_fatal_failure(Job& job) {
  const auto* failure = job.result.failure();
  if (failure == nullptr || failure->kind != Failure::Kind::fatal) return;
  // What a client or a provider has sent must not stop the participant.
  if (!job.is_durable() || job.about.is_notice) return;
  if (job.result.is_cancelled()) return;
  context_.stopper.stop_because(failure->reason);
  job.result.cancel();
  const std::scoped_lock lock(mutex_);
  phase_ = std::max(phase_, Phase::stopping);
}

void Engine::learn_from_reruns(Job& job) {
  for (const auto reason : job.retries.take_reasons()) {
    context_.instruments.metrics.add(telemetry::Counter::step_reruns, {job.step_name(), rule_of(reason).name});
    if (reason == Rerun::conflict) {
      environment_.plans.note_conflict();
      delay_after_conflict(job, context_);
    }
    if (reason == Rerun::own_transaction) profiles_.note_own_transaction(job);
  }
}

// Workers

void Engine::launch(Chains chains, const std::shared_ptr<WaitingBatch>& batch) {
  for (auto& chain : chains) {
    // Only a step that has proved quick runs without an attempt. The others have a pool of their own, so they cannot
    // keep the batches from getting a thread.
    const bool may_be_slow = chain.front()->attempt.exists();
    std::unique_lock lock(mutex_);
    const auto run = [this, task = tasks_.insert(tasks_.end(), {std::move(chain), batch})] { run_chain(task); };
    if (may_be_slow && tasks_.size() > few_tasks) Recurring::reserve_threads();
    lock.unlock();
    if (settings_.drive == Drive::steps) {
      run();
      continue;
    }
    try {
      (may_be_slow ? step_workers_ : *workers_).post(run);
    } catch (const std::system_error&) {  // the process is at its limit of threads, and this pool always has one
      workers_->post(run);
    }
  }
}

std::set<JobPtr> Engine::run_briefly(Chains chains, Chains& late) {
  const auto batch = std::make_shared<WaitingBatch>();
  Chains in_time;
  for (auto& chain : chains) {
    batch->unfinished.insert(chain.begin(), chain.end());
    const bool is_simulated = settings_.drive == Drive::steps && tuning_.finishes_in_time;
    if (is_simulated && !tuning_.finishes_in_time())
      late.push_back(std::move(chain));
    else
      in_time.push_back(std::move(chain));
  }
  launch(std::move(in_time), batch);

  std::unique_lock lock(mutex_);
  const auto rounds = settings_.drive == Drive::steps ? 0 : tuning_.quick_rounds;
  // The transaction stays open for another round only while runs keep ending.
  for (std::uint32_t round = 0; round < rounds; ++round) {
    const auto earlier_runs = batch->runs;
    const bool all_have_ended =
        batch->finished.wait_for(lock, tuning_.quick, [&] { return batch->unfinished.empty(); });
    if (all_have_ended || batch->runs == earlier_runs) break;
  }
  batch->has_left = true;
  return std::move(batch->unfinished);
}

void Engine::run_chain(TaskRef task) {
  Chain chain;
  std::optional<StepSession::Result> result;  // empty if the watchdog has abandoned the run
  std::optional<StepRun> current;
  JobPtr job;
  std::unique_lock lock(mutex_);
  for (; task->next < task->jobs.size(); ++task->next) {
    job = task->jobs[task->next];
    result = run_watched(*task, current.emplace(environment_, job, chain, profiles_.habits_of(*job)), lock);
    // The next job can only build on a decision that a shared transaction will commit.
    if (!result || job->result.decision() == nullptr || result->own) break;
  }
  auto jobs = std::exchange(task->jobs, {});
  if (result) {
    if (job->result.decision() != nullptr) job->loaded.keep(std::move(chain.aggregates));
    // This job could not build on uncommitted decisions. The others are likely to be alike, so they do not try.
    const bool has_left_chain = result->own || job->retries.mode() != Mode::following;
    if (has_left_chain)
      for (const auto& other : jobs) other->retries.leave_chain();
  }
  if (task->is_awaited()) return return_to_batch(task, jobs, std::move(lock));

  // No transaction waits for these jobs. After a timeout the watchdog has settled them, and only the thread was left.
  lock.unlock();
  if (result)
    settle_chain(std::move(jobs), job, std::move(result->own));
  else if (const auto counting = task->counting)
    note_late_return(context_, *counting);
  lock.lock();
  if (task->is_abandoned) --abandoned_;
  tasks_.erase(task);
  start_batch();
}

std::optional<StepSession::Result> Engine::run_watched(Task& task, StepRun& run, std::unique_lock<std::mutex>& lock) {
  task.run = &run;
  lock.unlock();
  auto result = run.run();
  const auto duration = context_.clock.steady() - run.began;
  lock.lock();
  task.run = nullptr;
  if (!result) return result;
  if (task.batch) ++task.batch->runs;
  learn_from_run(*run.job, *result, duration);
  return result;
}

void Engine::return_to_batch(TaskRef task, std::span<const JobPtr> jobs, std::unique_lock<std::mutex> lock) {
  const auto batch = task->batch;
  for (const auto& finished : jobs) batch->unfinished.erase(finished);
  tasks_.erase(task);
  const bool is_last = batch->unfinished.empty();
  lock.unlock();
  if (is_last) batch->finished.notify_one();
}

void Engine::learn_from_run(const Job& job, const StepSession::Result& result, std::chrono::nanoseconds duration) {
  // A run that has ended early says nothing about the time that its step needs, unless it has made a call.
  if (job.result.decision() != nullptr || result.has_called)
    profiles_.observe(job, duration - result.database_time, result.has_called);
  if (result.own) profiles_.note_own_transaction(job);
  if (result.kind == TransactionKind::reads_and_calls) profiles_.note_calls_serially(job);
  if (!result.error || !job.needs_run()) return;
  try {
    std::rethrow_exception(result.error);
  } catch (const std::exception& error) {
    const auto cause = "step " + job.step_name() + " has waited too long for a lock or a connection, and runs again: ";
    context_.log.warn(cause + job.shown(error.what()), job.about.log);
  }
}

void Engine::settle_chain(std::vector<JobPtr> jobs, const JobPtr& last,
                          std::shared_ptr<StepSession::OwnTransaction> own) {
  if (own) {
    std::erase(jobs, last);
    last->enter(Stage::committing);
    transact(std::span(&last, 1), std::move(own));
  } else {
    committer_.store_answers(std::span(&last, 1));
  }
  settle(jobs);
}

// The watchdog

void Engine::watch(const std::stop_token& stopping) {
  constexpr std::chrono::milliseconds tick{10};
  constexpr std::chrono::milliseconds round{50};
  Instant next_round{};
  std::unique_lock lock(mutex_);
  while (!stopping.stop_requested()) {
    if (const auto* site = CrashWitness::crash()) {
      const auto without_attempt = examine_crash(*site);
      lock.unlock();
      return note_crash(context_, *site, without_attempt);
    }
    if (context_.clock.steady() >= next_round || phase_ != Phase::running) {
      next_round = context_.clock.steady() + round;
      for (auto& task : tasks_) watch_task(task);
      if (tasks_.size() > few_tasks) Recurring::reserve_threads();
      health_.sample(tasks_, scheduler_.size());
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

JobPtr Engine::examine_crash(const CrashSite& site) {
  JobPtr without_attempt;
  for (const auto& task : tasks_) {
    if (task.run == nullptr || &task.run->job->about != &site.job) continue;
    task.run->session.release_log();
    if (!task.is_abandoned && !task.run->job->attempt.exists()) without_attempt = task.run->job;
  }
  return without_attempt;
}

void Engine::watch_task(Task& task) {
  if (task.run == nullptr || task.is_abandoned) return;
  const Job& job = *task.run->job;
  const auto elapsed = context_.clock.steady() - task.run->began;
  const auto timeout = timeout_of(job, settings_.step_limits);
  const bool has_timed_out = elapsed >= timeout;
  const bool must_end = has_timed_out || phase_ == Phase::aborting;
  if (elapsed < tuning_.chain_patience && !must_end) return;

  // Only a few jobs may wait for locks at once. This one is slow for another reason by now, so it frees its place.
  if (elapsed > 2 * tuning_.longest_lock_timeout) profiles_.end_busy(job);
  if (!task.is_slow) split_chain(task);
  if (!must_end) return;
  auto own = task.run->session.abandon();
  if (!own) return;  // it has just ended, or is in a statement and is tried again in the next round
  abandon(task, std::move(own),
          has_timed_out ? "exceeded its timeout of " + duration_text(timeout)
                        : "was still running when the instance stopped");
}

void Engine::split_chain(Task& task) {
  const auto& job = task.run->job;
  task.is_slow = true;
  if (task.batch) profiles_.observe(*job, tuning_.quick, false);
  auto others = std::exchange(task.jobs, {job});
  std::erase(others, job);
  task.next = 0;
  for (const auto& other : others) {
    other->retries.leave_chain();
    other->enter(Stage::queued);
  }
  scheduler_.settle(others);
}

void Engine::abandon(Task& task, std::shared_ptr<StepSession::OwnTransaction> own, const std::string& cause) {
  const auto job = task.run->job;
  task.run->session.release_log();
  task.is_abandoned = true;
  ++abandoned_;
  const auto step = job->step_name();
  const auto reason = "step " + step + " " + cause + "; its outside call may have happened";
  job->result.set_failure({Failure::Kind::transient, reason, ReasonClass::overload, step});
  // The thread cannot be stopped, and may still crash the process. That has to count against a job that would run again
  // after a restart, which a client's command does not.
  if (job->is_durable()) {
    job->attempt.note_timeout();
    task.counting = counting_attempt(*job, context_.leases.owner());
  }
  context_.log.warn(reason, job->about.log);
  context_.instruments.metrics.add(telemetry::Counter::step_timeouts, {step});
  workers_->post([this, own = std::move(own), job]() mutable {
    own.reset();  // the rollback waits for the server
    settle(std::span(&job, 1));
  });
}

/// A stop does not wait for a job that pauses, not even to end its attempt.
bool Engine::is_given_up(const Job& job, Instant now) const {
  if (phase_ == Phase::aborting) return true;
  return phase_ == Phase::stopping && job.retries.not_before() > now;
}

/// Paused work waits in the database, because here it would hold up its key. A new delivery gets there as one that is
/// held up. A notice stays, because the later work of its aggregate has to follow it.
bool Engine::leaves_for_pause(const Job& job) const {
  if (job.about.is_by_hand || job.about.is_notice || !profiles_.is_paused(job.about.steps)) return false;
  const bool is_new_delivery = !job.about.lease.empty() && !job.attempt.exists() && !job.has_copy;
  return !is_new_delivery;
}

bool Engine::is_unwanted(const Job& job, Instant now) const {
  if (job.needs_run() && (phase_ != Phase::running || leaves_for_pause(job))) return true;
  const bool needs_lease = !job.about.lease.empty() && !job.attempt.exists();
  if (needs_lease && !context_.leases.held(job.about.lease)) return true;
  const bool is_about_to_commit = !job.needs_run() && job.retries.not_before() <= now;
  return now >= job.about.start_by && !is_about_to_commit;
}

std::vector<JobPtr> Engine::remove_unwanted() {
  const auto now = context_.clock.steady();
  return scheduler_.remove_if([&](Job& job) {
    const bool gives_up = is_given_up(job, now);
    if (gives_up || is_unwanted(job, now)) job.result.cancel();
    if (job.result.is_cancelled()) job.cancelled();
    if (gives_up && job.attempt.exists()) leaves_attempts_ = true;
    return gives_up || may_leave_unrecorded(job);
  });
}

}  // namespace quadrille::runtime
