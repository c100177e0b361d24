#include "runtime/engine/engine.hpp"

#include "core/backoff.hpp"
#include "runtime/engine/failed_attempt.hpp"
#include "runtime/engine/step_transaction.hpp"
#include "runtime/steps/step_spans.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

const Backoff after_error{std::chrono::milliseconds(100), std::chrono::seconds(10)};
const Backoff while_blocked{std::chrono::milliseconds(4), std::chrono::milliseconds(500)};
const Backoff while_caller_waits{std::chrono::milliseconds(2), std::chrono::milliseconds(16)};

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
                   std::clamp(settings_.max_attempts, 2U, 5U),
                   std::max(1, settings_.database_connections - tuning_.reserved_connections),
                   {context_.part, settings_.notice_steps}},
      profiles_(settings_.step_limits, tuning_, std::max(1, environment_.step_connections / 2)),
      scheduler_(profiles_) {
  for (const auto& [name, limit] : settings_.step_limits) {
    if (name == all_steps || context_.part.declared().find_step(name) != nullptr) continue;
    std::string names;
    for (const auto& step : context_.part.declared().steps) names += (names.empty() ? "" : ", ") + step.name;
    throw Error(Disposition::stop,
                "setting step-limit: " + context_.part.name() + " has no step '" + name + "'; its steps are " + names);
  }
  if (settings_.drive == Drive::steps) return;
  workers_ = std::make_unique<WorkerPool>(SIZE_MAX);
  watchdog_ = std::jthread([this](const std::stop_token& stopping) { watch(stopping); });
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
    return jobs < tuning_.max_queued_jobs && bytes < tuning_.max_queued_bytes &&
           (!saturating_.contains(&source) || jobs < tasks_.size() + 2 * settings_.batch);
  };
  return settings_.drive == Drive::steps || changed_.wait_for(lock, timeout, has_room);
}

std::vector<JobPtr> Engine::withdraw_held_up(std::chrono::milliseconds time,
                                             const std::function<bool(const Job&)>& matches) {
  const std::scoped_lock lock(mutex_);
  if (!last_error_.empty()) return {};  // they wait for the database, and could not be stored either
  return scheduler_.remove_held_up(context_.clock.steady() - time, matches);
}

std::vector<JobPtr> Engine::slow_jobs(std::chrono::milliseconds time) const {
  const std::scoped_lock lock(mutex_);
  const auto since = context_.clock.steady() - time;
  auto jobs = last_error_.empty() ? scheduler_.delayed(since) : std::vector<JobPtr>();
  for (const auto& task : tasks_)
    if (task.run != nullptr && task.run->began <= since) jobs.push_back(task.run->job);
  return jobs;
}

std::map<std::string, std::size_t> Engine::room_for_backlog() {
  const std::scoped_lock lock(mutex_);
  auto ready = scheduler_.ready_backlog(context_.clock.steady());
  std::map<std::string, std::size_t> room;
  for (const auto& [step, limit] : settings_.step_limits) {
    const auto rate = profiles_.rate_of(step);
    const auto soon = rate > 0 ? static_cast<std::size_t>(rate) + 1 : 2 * settings_.batch;
    room[step] = 2 * ready[step] > soon ? 0 : soon - ready[step];  // few large polls instead of many small ones
  }
  return room;
}

bool Engine::may_take_long(const Job& job) {
  const std::scoped_lock lock(mutex_);
  return profiles_.has_limit(job.about.steps) || profiles_.habits_of(job).is_slow;
}

void Engine::share_rates(double of_partitions) {
  for (const auto& [name, limit] : settings_.step_limits) {
    if (limit.total_rate == 0) continue;
    const auto start = context_.part.step(name).declared->start;
    const bool runs_anywhere = start == contract::Start::command || start == contract::Start::timer;
    const auto instances = static_cast<double>(std::max<std::size_t>(context_.leases.instances(), 1));
    const std::scoped_lock lock(mutex_);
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

void Engine::start_batch() {
  // Jobs that arrive during a commit form the next batch. A second batch starts only if the first is held up, because
  // concurrent batches would wait for each other's resources.
  if (settings_.drive == Drive::steps || is_batch_posted_ || phase_ == Phase::aborting || batches_.size() > 1) return;
  const auto now = context_.clock.steady();
  if (!batches_.empty() && now < batches_.front() + tuning_.second_batch_after) return;
  const ConnectionQueues queues{environment_.sql_connections.has_waiters(),
                                environment_.slow_connections.has_waiters()};
  if (!scheduler_.needs_batch(settings_.batch, now, queues)) return saturating_.clear();  // the watchdog asks again
  is_batch_posted_ = true;
  workers_->post([this] { run_batch(); });
}

bool Engine::run_batch(const std::string& only_key) {
  std::vector<JobPtr> jobs;  // freed after the mutex
  std::unique_lock lock(mutex_);
  is_batch_posted_ = false;
  if (phase_ == Phase::aborting || CrashWitness::crash() != nullptr) return false;
  // A step that has timed out still has the service object. Another would wait for it, and time out as well.
  const auto all = settings_.step_limits.find(all_steps);
  const bool is_taken = abandoned_ > 0 && all != settings_.step_limits.end() && all->second.concurrency == 1;
  const bool may_launch =
      phase_ == Phase::running && tasks_.size() < tuning_.max_step_threads && !is_taken && !step_workers_.is_starved();
  const auto now = context_.clock.steady();
  jobs = scheduler_.take({settings_.batch, may_launch, only_key}, now);
  saturating_.clear();
  if (jobs.size() >= settings_.batch)
    for (const auto& job : jobs) saturating_.insert(&job->source);
  if (jobs.empty()) return false;
  const auto batch = batches_.insert(batches_.end(), now);
  lock.unlock();
  const bool has_committed = transact(jobs, nullptr);
  lock.lock();
  if (has_committed && settings_.drive == Drive::threads)
    if (const auto pause = pace_.after(context_.clock.steady() - now, jobs.size()); pause.count() > 0) {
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
  const telemetry::Stopwatch watch;
  const auto& metrics = context_.instruments.metrics;
  std::vector<JobPtr> rest(jobs.begin(), jobs.end());
  auto decided = rest;
  std::erase_if(decided, [](const JobPtr& job) { return !job->state.decision || job->state.calls.records.empty(); });
  std::set<JobPtr> with_workers;
  std::vector<std::vector<JobPtr>> late;
  const StepTransaction::Workers workers = [&](auto chains) {
    with_workers.merge(run_briefly(std::move(chains), late));
    return with_workers;
  };
  StepTransaction::Result result;
  const auto began = context_.clock.steady();
  bool may_assume = began >= assumes_from_.load();
  for (bool repeats = true; repeats; may_assume = false) {
    repeats = false;
    StepTransaction transaction(environment_, rest, own.get());
    result = {};
    try {
      result = transaction.run(*(own ? std::move(own->transaction) : context_.store.begin()), workers, may_assume);
      repeats = !own && !result.outdated.empty();
    } catch (const WrongAssumption&) {
      assumes_from_ = began + tuning_.no_assumptions_for;
      repeats = true;
    } catch (const VersionConflict&) {
      metrics.add(telemetry::Counter::version_conflicts);
      for (const auto& job : rest)
        if (job->state.decision) job->run_again(Rerun::outdated);
    } catch (const std::exception&) {
      if (!own || !own->is_optimistic) note_error(rest, transaction.reached_commit());
    }
  }
  if (const auto now = context_.clock.steady(); now - began >= tuning_.slow_batch)
    assumes_from_ = std::max(assumes_from_.load(), now + 10 * (now - began));
  if (const auto& job = jobs.front();
      std::exchange(own, nullptr) && !result.committed && job->state.decision && !job->state.failure)
    job->run_again(Rerun::commit_failed);
  store_answers(decided);
  if (result.committed) {
    context_.publish(std::move(result.recorded));
    result.tally.report(metrics);
    for (const auto& [text, fields] : result.tally.warnings) context_.log.warn(text, fields);
    if (const auto& spans = context_.instruments.spans) spans->add(step_spans(result.tally));
    metrics.observe(telemetry::Histogram::transaction_duration, watch.seconds(), {jobs.front()->source.traits.label});
  }
  std::vector<JobPtr> loaded;
  std::vector<JobPtr> others;
  for (const auto& job : jobs)
    if (!with_workers.contains(job)) (job->stage() == Stage::running ? loaded : others).push_back(job);
  settle(others);
  launch(std::move(late));
  launch(chains_of(loaded));
  return result.committed;
}

void Engine::store_answers(std::span<const JobPtr> jobs) const try {
  std::vector<CallRecord> answered;
  for (const auto& job : jobs)
    for (const auto& call : job->state.calls.records)
      if (job->needs_run() && call.is_pending() && call.has_provider_answer())
        answered.emplace_back(call).expires_at = context_.clock.now() + call_retention_without_end;
  if (answered.empty()) return;
  const auto transaction = context_.store.begin();
  transaction->calls().put(answered);
  transaction->commit();
} catch (const std::exception&) {
  context_.log.debug("cannot store the answers of outside calls before the next attempt");
}

void Engine::note_error(std::span<const JobPtr> jobs, bool at_commit) {
  auto failure = current_failure("");
  if (failure.kind == Failure::Kind::busy) failure.kind = Failure::Kind::transient;
  const auto now = context_.clock.steady();
  const auto delay = after_error.delay(jobs.empty() ? 1 : jobs.front()->state.delays + 1);
  auto shown = failure.reason;
  bool durable = false;
  for (const auto& job : jobs) {
    auto& state = job->state;
    shown = job->shown(std::move(shown));
    durable |= job->source.traits.durable;
    state.failed_commits += at_commit && !job->is_loading() ? 1 : 0;
    ++state.delays;
    state.not_before = now + delay;
    const bool others_may_be_at_fault = failure.kind == Failure::Kind::contention || (at_commit && jobs.size() > 1);
    if (job->source.traits.durable || others_may_be_at_fault || state.cancelled) continue;
    state.failure = failure;
    state.cancelled = true;
    if (const auto& spans = context_.instruments.spans)  // no transaction will record this attempt
      spans->add(step_spans({.runs = {failed_attempt(context_.part, *job, failure)}}));
  }
  const bool fatal = durable && failure.kind == Failure::Kind::fatal;
  if (fatal)
    context_.stopper.stop_because(shown);
  else if (durable)
    context_.log.warn("batch of " + std::to_string(jobs.size()) + " not committed, retrying: " + shown);
  const std::scoped_lock lock(mutex_);
  if (last_error_.empty()) failing_since_ = now;
  last_error_ = shown_error(shown);
}

void Engine::settle(std::span<const JobPtr> jobs) {
  std::vector<JobPtr> finished;
  bool has_committed = false;
  for (const auto& job : jobs) {
    auto& state = job->state;
    has_committed |= job->stage() == Stage::done;
    if (state.is_blocked)
      state.not_before = context_.clock.steady() +
                         (job->source.traits.durable ? while_blocked : while_caller_waits).delay(++state.delays);
    if (state.failure && state.failure->kind == Failure::Kind::fatal && job->source.traits.durable &&
        !state.cancelled && !job->about.is_notice) {
      context_.stopper.stop_because(state.failure->reason);
      state.cancelled = true;
      const std::scoped_lock lock(mutex_);
      phase_ = std::max(phase_, Phase::stopping);
    }
    if (state.cancelled) job->cancelled();
    if (state.cancelled && state.failure) job->write_log();
    if (job->stage() != Stage::done) job->enter(state.cancelled && !state.has_attempt ? Stage::done : Stage::queued);
    if (job->stage() == Stage::done) finished.push_back(job);
  }
  notify_sources(std::move(finished));
  const std::scoped_lock lock(mutex_);
  for (const auto& job : jobs) {
    report_restart_delay(*job);
    for (const auto reason : job->take_reruns()) {
      context_.instruments.metrics.add(telemetry::Counter::step_reruns, {job->step_name(), rule_of(reason).name});
      if (reason == Rerun::rows_changed || reason == Rerun::busy) profiles_.note_early_locks(*job);
      if (reason == Rerun::own_transaction) profiles_.note_own_transaction(*job);
    }
  }
  scheduler_.settle(jobs);
  if (has_committed || scheduler_.size() == 0) last_error_.clear();
}

void Engine::notify_sources(std::vector<JobPtr> jobs) {
  for (const auto& job : jobs) job->finished();
  for (auto first = jobs.begin(); first != jobs.end();) {
    auto& source = (*first)->source;
    const auto last = std::partition(first, jobs.end(), [&](const JobPtr& job) { return &job->source == &source; });
    source.finished({first, last});
    first = last;
  }
}

}  // namespace quadrille::runtime
