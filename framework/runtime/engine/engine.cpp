#include "runtime/engine/engine.hpp"

#include "core/backoff.hpp"
#include "core/recurring.hpp"
#include "runtime/engine/failed_attempt.hpp"
#include "runtime/steps/step_spans.hpp"

#include <algorithm>
#include <system_error>

namespace quadrille::runtime {
namespace {

constexpr std::size_t max_queued_jobs = 4096;
constexpr std::size_t max_queued_bytes = 32U << 20U;
/// For two batches, the leases and the relay.
constexpr int reserved_connections = 4;
const Backoff after_error{std::chrono::milliseconds(100), std::chrono::seconds(10)};
const Backoff while_blocked{std::chrono::milliseconds(4), std::chrono::milliseconds(500)};
const Backoff while_caller_waits{std::chrono::milliseconds(2), std::chrono::milliseconds(16)};

/// A job that runs again without a failed attempt records nothing in between, and the process may end meanwhile.
void store_answers(const Engine::Context& context, const Job& job) try {
  auto answered = job.state.calls.records;
  std::erase_if(answered, [](const CallRecord& call) { return !call.is_pending() || !call.has_provider_answer(); });
  if (answered.empty()) return;
  for (auto& call : answered) call.expires_at = context.clock.now() + call_retention_without_end;
  const auto transaction = context.store.begin();
  transaction->calls().put(answered);
  transaction->commit();
} catch (const std::exception& error) {
  context.log.debug("cannot store the answers of outside calls before the next attempt: " + job.shown(error.what()),
                    job.about.log);
}

}  // namespace

Engine::Task::Task(Engine& engine, std::vector<JobPtr> its_jobs, StepSession::Mode mode)
    : jobs(std::move(its_jobs)),
      began(engine.context_.clock.steady()),
      session(engine.context_.store, engine.context_.clock, engine.connections_, mode) {}

Engine::Engine(Context context, Settings settings)
    : context_(std::move(context)),
      settings_(std::move(settings)),
      handler_(context_.part, context_.log),
      environment_{context_.part,
                   handler_,
                   context_.leases,
                   context_.clock,
                   settings_.limits,
                   settings_.step_limits,
                   std::clamp(settings_.max_attempts, 2U, 5U),
                   [this](const Job& job, const StepUsage& usage) {
                     const std::scoped_lock lock(mutex_);
                     profiles_.observe(job, usage);
                   }},
      connections_(std::max(1, settings_.database_connections - reserved_connections)),
      profiles_(settings_.step_limits, settings_.trial_runs,
                std::max(1, (settings_.database_connections - reserved_connections) / 2)),
      scheduler_(profiles_, environment_.max_crashes) {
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

Engine::~Engine() = default;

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
    return !scheduler_.crashes().is_paused() && jobs < max_queued_jobs && bytes < max_queued_bytes &&
           (!saturating_.contains(&source) || jobs < tasks_.size() + 2 * settings_.batch);
  };
  return settings_.drive == Drive::steps || changed_.wait_for(lock, timeout, has_room);
}

std::shared_ptr<void> Engine::begin_reading() {
  if (settings_.drive == Drive::steps) return std::make_shared<bool>();
  const std::scoped_lock lock(mutex_);
  return scheduler_.crashes().begin_reading();
}

std::vector<JobPtr> Engine::withdraw_held_up(const std::function<bool(const Job&)>& matches) {
  const std::scoped_lock lock(mutex_);
  return scheduler_.remove_held_up(context_.clock.steady() - std::chrono::seconds(1), matches);
}

void Engine::drain(const std::string& only_key) {
  if (settings_.drive == Drive::threads) return;
  std::unique_lock lock(mutex_);
  auto task = next_batch(only_key);
  lock.unlock();
  run_batches(std::move(task), only_key);
}

std::optional<Instant> Engine::next_start() const {
  const std::scoped_lock lock(mutex_);
  return scheduler_.next_start();
}

Engine::TaskPtr Engine::next_batch(const std::string& only_key) {
  // Jobs that arrive during a commit form the next batch. A second batch starts only if the first is held up, because
  // concurrent batches would wait for each other's resources.
  constexpr std::chrono::milliseconds held_up{500};
  const auto now = context_.clock.steady();
  if (phase_ == Phase::aborting || CrashWitness::crash() != nullptr || batches_.size() > 1 ||
      (!batches_.empty() && now < batches_.front()->began + held_up))
    return nullptr;
  if (settings_.drive == Drive::threads && !scheduler_.needs_batch(settings_.batch, now)) {
    saturating_.clear();
    return nullptr;  // the watchdog asks again
  }
  // A step that has timed out still has the service object. Another would wait for it, and time out as well.
  const auto all = settings_.step_limits.find(all_steps);
  const bool is_taken = !abandoned_.empty() && all != settings_.step_limits.end() && all->second.concurrency == 1;
  const bool may_launch =
      phase_ == Phase::running && tasks_.size() < max_step_threads && !is_taken && !step_workers_.is_starved();
  scheduler_.crashes().note_timed_out_threads(!abandoned_.empty());
  auto jobs = scheduler_.take({settings_.batch, may_launch, only_key}, now);
  saturating_.clear();
  if (jobs.size() == settings_.batch)
    for (const auto& job : jobs) saturating_.insert(&job->source);
  if (jobs.empty()) return nullptr;
  batches_.push_back(std::make_shared<Task>(*this, std::move(jobs), StepSession::Mode::batch));
  tasks_.insert(batches_.back());
  return batches_.back();
}

void Engine::start_batch() {
  if (settings_.drive == Drive::steps) return;
  if (auto task = next_batch())
    workers_->post([this, task = std::move(task)]() mutable { run_batches(std::move(task)); });
}

void Engine::forget(const TaskPtr& task) {
  tasks_.erase(task);
  abandoned_.erase(task);
  batches_.remove(task);
  changed_.notify_all();
}

void Engine::run_batches(TaskPtr task, const std::string& only_key) {
  while (task) {
    transact(task->session, task->jobs);
    const auto ended = task;  // frees its jobs after the mutex
    const std::scoped_lock lock(mutex_);
    forget(ended);
    task = next_batch(only_key);
  }
}

void Engine::launch(const TaskPtr& task) {
  const auto run = [this, task] { run_isolated(task); };
  try {
    step_workers_.post(run);
  } catch (const std::system_error&) {
    workers_->post(run);
  }
}

void Engine::run_isolated(const TaskPtr& task) {
  const auto& job = task->jobs.front();
  auto aggregates = std::exchange(job->state.aggregates, {});
  if (run_steps(environment_, task->session, job, aggregates, false).mode != StepSession::Mode::abandoned)
    conclude_isolated(task->session, job);
  const std::scoped_lock lock(mutex_);
  forget(task);
  start_batch();
}

void Engine::conclude_isolated(StepSession& session, const JobPtr& job) {
  if (job->state.provisional) {
    job->advance(Move::record);
    return transact(session, std::span(&job, 1));
  }
  session.close();
  if (job->needs_run()) store_answers(context_, *job);
  settle(std::span(&job, 1));  // the next batch records the result
}

void Engine::transact(StepSession& session, std::span<const JobPtr> jobs) {
  const telemetry::Stopwatch watch;
  const auto& metrics = context_.instruments.metrics;
  StepTransaction transaction(environment_, session, jobs);
  StepTransaction::Result result;
  try {
    result = transaction.run();
  } catch (const VersionConflict&) {
    metrics.add(telemetry::Counter::version_conflicts);
  } catch (const std::exception&) {
    note_error(jobs, transaction.reached_commit());
  }
  if (result.abandoned) return;
  if (result.evicted) {
    result.evicted->advance(Move::call);
    return conclude_isolated(session, result.evicted);
  }
  session.close();
  if (result.committed) {
    context_.publish(std::move(result.recorded));
    result.tally.report(metrics);
    for (const auto& [text, fields] : result.tally.warnings) context_.log.warn(text, fields);
    if (const auto& spans = context_.instruments.spans) spans->add(step_spans(result.tally));
    metrics.observe(telemetry::Histogram::transaction_duration, watch.seconds(), {jobs.front()->source.traits.label});
  }
  settle(jobs, result);
}

void Engine::note_error(std::span<const JobPtr> jobs, bool at_commit) {
  auto failure = current_failure("");
  if (failure.kind == Failure::Kind::busy) failure.kind = Failure::Kind::transient;
  const auto now = context_.clock.steady();
  const auto delay = after_error.delay(jobs.front()->state.delays + 1);
  auto shown = failure.reason;
  bool durable = false;
  for (const auto& job : jobs) {
    auto& state = job->state;
    shown = job->shown(std::move(shown));
    durable |= job->source.traits.durable;
    state.failed_commits += at_commit ? 1 : 0;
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

void Engine::settle(std::span<const JobPtr> jobs, const StepTransaction::Result& result) {
  const bool committed = result.committed;
  std::vector<JobPtr> finished;
  std::vector<JobPtr> returned;
  std::vector<TaskPtr> launched;
  for (const auto& job : jobs) {
    auto& state = job->state;
    if (std::exchange(state.provisional, false) && !committed) state.decision.reset();
    const bool blocked = job->stage() == Stage::blocked;
    if (blocked)
      state.not_before = context_.clock.steady() +
                         (job->source.traits.durable ? while_blocked : while_caller_waits).delay(++state.delays);
    if (state.failure && state.failure->kind == Failure::Kind::fatal && job->source.traits.durable &&
        !state.cancelled) {
      context_.stopper.stop_because(state.failure->reason);
      state.cancelled = true;
      const std::scoped_lock lock(mutex_);
      phase_ = std::max(phase_, Phase::stopping);
    }
    if (state.cancelled) job->cancelled();
    if (state.cancelled && !state.has_attempt)
      job->advance(Move::finish);
    else if (committed && result.moves.contains(job.get()))
      job->advance(result.moves.at(job.get()));
    else if (!blocked)
      job->advance(job->needs_run() ? Move::requeue : Move::decide);
    if (job->has_left()) finished.push_back(job);
    if (job->stage() == Stage::calling)
      launched.push_back(std::make_shared<Task>(*this, std::vector{job}, StepSession::Mode::isolated));
    else
      returned.push_back(job);
  }
  const bool progressed = committed && !finished.empty();
  notify_sources(std::move(finished));
  {
    const std::scoped_lock lock(mutex_);
    for (const auto& task : launched) report_search(*task->jobs.front());
    for (const auto& job : returned) {
      report_search(*job);
      scheduler_.settle(job);
    }
    if (progressed || scheduler_.size() == 0) last_error_.clear();
    tasks_.insert(launched.begin(), launched.end());
    if (!launched.empty() && tasks_.size() > few_tasks) Recurring::reserve_threads();
  }
  for (const auto& task : launched) {
    if (settings_.drive == Drive::steps)
      run_isolated(task);
    else
      launch(task);
  }
}

void Engine::notify_sources(std::vector<JobPtr> jobs) {
  for (auto first = jobs.begin(); first != jobs.end();) {
    auto& source = (*first)->source;
    const auto last = std::partition(first, jobs.end(), [&](const JobPtr& job) { return &job->source == &source; });
    source.finished({first, last});
    first = last;
  }
}

}  // namespace quadrille::runtime
