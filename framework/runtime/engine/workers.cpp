// The part of Engine that runs loaded jobs.
#include "core/recurring.hpp"
#include "runtime/engine/engine.hpp"

#include <system_error>

namespace quadrille::runtime {

void Engine::launch(std::vector<std::vector<JobPtr>> chains, const std::shared_ptr<Waiter>& waiter) {
  for (auto& chain : chains) {
    const bool may_be_slow = chain.front()->state.has_attempt;
    std::unique_lock lock(mutex_);
    const auto run = [this, task = tasks_.insert(tasks_.end(), {std::move(chain), waiter})] { run_chain(task); };
    if (may_be_slow && tasks_.size() > few_tasks) Recurring::reserve_threads();
    lock.unlock();
    if (settings_.drive == Drive::steps) {
      run();
      continue;
    }
    try {
      (may_be_slow ? step_workers_ : *workers_).post(run);
    } catch (const std::system_error&) {
      workers_->post(run);
    }
  }
}

std::set<JobPtr> Engine::run_briefly(std::vector<std::vector<JobPtr>> chains, std::vector<std::vector<JobPtr>>& late) {
  const auto waiter = std::make_shared<Waiter>();
  for (const auto& chain : chains) waiter->unfinished.insert(chain.begin(), chain.end());
  const bool is_stepped = settings_.drive == Drive::steps;
  for (auto& chain : chains)
    if (is_stepped && tuning_.finishes_in_time && !tuning_.finishes_in_time()) late.push_back(std::exchange(chain, {}));
  std::erase(chains, std::vector<JobPtr>());
  launch(std::move(chains), waiter);
  std::unique_lock lock(mutex_);
  for (std::uint32_t round = 0; !is_stepped && round < tuning_.quick_rounds; ++round)
    if (const auto runs = waiter->runs; waiter->finished.wait_for(lock, tuning_.quick, [&] {
          return waiter->unfinished.empty();
        }) || runs == waiter->runs)
      break;
  waiter->has_left = true;
  return std::move(waiter->unfinished);
}

void Engine::run_chain(TaskRef task) {
  Chain chain;
  std::optional<StepSession::Result> result;
  std::optional<StepRun> current;
  JobPtr job;
  std::unique_lock lock(mutex_);
  do {
    job = task->jobs[task->next];
    auto& run = current.emplace(environment_, job, chain, profiles_.habits_of(*job));
    task->run = &run;
    lock.unlock();
    result = run.run();
    const auto now = context_.clock.steady();
    lock.lock();
    task->run = nullptr;
    if (!result) break;
    if (task->waiter) ++task->waiter->runs;
    if (job->state.decision || result->has_called)
      profiles_.observe(*job, now - run.began - result->database_time, result->has_called);
    if (result->own) note_own_transaction(*job, result->own_reason);
    if (result->error && job->needs_run()) try {
        std::rethrow_exception(result->error);
      } catch (const Error& error) {
        const auto cause =
            "step " + job->step_name() + " has waited too long for a lock or a connection, and runs again: ";
        context_.log.warn(cause + job->shown(error.what()), job->about.log);
      }
  } while (job->state.decision && !result->own && ++task->next < task->jobs.size());
  auto jobs = std::exchange(task->jobs, {});
  if (result && job->state.decision) job->state.aggregates = std::move(chain.aggregates);
  if (result && (result->own || job->mode() > Mode::following))  // the rest of the chain is likely to need the same
    for (const auto& other : jobs) other->leave_chain();
  if (const auto waiter = task->waiter; waiter && !waiter->has_left && !task->is_slow) {
    for (const auto& finished : jobs) waiter->unfinished.erase(finished);
    tasks_.erase(task);
    const bool is_last = waiter->unfinished.empty();
    lock.unlock();
    if (is_last) waiter->finished.notify_one();
    return;
  }
  lock.unlock();

  if (!result) {
    if (const auto counting = task->counting)
      change_attempts("note that a step has returned after its timeout",
                      [attempt = *counting](KeyLocks& locks) { locks.end(std::span(&attempt, 1)); });
  } else {
    store_answers(std::span(&job, 1));
    if (result->own) {
      std::erase(jobs, job);
      job->enter(Stage::committing);
      transact(std::span(&job, 1), std::move(result->own));
    }
    settle(jobs);
  }
  lock.lock();
  abandoned_ -= task->is_abandoned ? 1 : 0;
  tasks_.erase(task);
  start_batch();
}

void Engine::note_own_transaction(const Job& job, const char* reason) {
  const auto step = job.step_name();
  profiles_.note_own_transaction(job);
  context_.instruments.metrics.add(telemetry::Counter::own_transactions, {step, reason});
  if (reported_reasons_.emplace(step, reason).second)
    context_.log.info("step " + step + " uses a transaction of its own, which is slower than a shared one: " + reason,
                      {.step = step});
}

void Engine::change_attempts(const char* what, const std::function<void(KeyLocks&)>& change) const try {
  const auto transaction = context_.store.begin();
  change(transaction->key_locks());
  transaction->commit();
} catch (const std::exception& error) {
  context_.log.warn(std::string("cannot ") + what + ": " + error.what());
}

}  // namespace quadrille::runtime
