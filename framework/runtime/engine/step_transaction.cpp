#include "runtime/engine/step_transaction.hpp"

#include "core/busy.hpp"
#include "core/key.hpp"
#include "runtime/engine/crash_witness.hpp"
#include "runtime/engine/failed_attempt.hpp"
#include "runtime/steps/personal_text.hpp"
#include "runtime/steps/step_recorder.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// From this many failed commits on, a job's writes are checked separately, to find the job at fault.
constexpr std::uint32_t commits_before_blame = 2;

/// A failure that others have caused only repeats the run, unless that happens again and again.
void store_failure(Job::State& state, Failure failure, Instant now) {
  constexpr std::uint32_t free_contentions = 5;
  constexpr std::uint32_t free_busy_runs = 12;  // about half a minute
  state.decision.reset();
  if (failure.kind == Failure::Kind::contention && ++state.contentions <= free_contentions) return;
  if (failure.kind == Failure::Kind::busy) {
    state.not_before = now + lock_timeout_after(state.busy_runs);
    if (++state.busy_runs <= free_busy_runs) return;
    failure.kind = Failure::Kind::transient;
  }
  state.failure = std::move(failure);
}

/// True if nothing will run the call's step again: an earlier release has committed it, or its timer was cancelled.
bool has_lost_its_job(const Part& part, Transaction& transaction, const CallRecord& call) {
  constexpr std::size_t max_timers = 10'000;
  const auto* step = part.declared().find_step(call.step);
  if (step == nullptr || !call.command_hash.empty()) return false;
  if (step->start == contract::Start::timer)
    return std::ranges::count(transaction.deadlines().armed(call.saga_id, max_timers), call.job, &Deadline::id) == 0;
  return !transaction.inbox().claimed(part.name(), std::span(&call.job, 1)).empty() &&
         transaction.pending().list(part.name(), {.message_ids = {call.job}}, 1).empty();
}

/// Ends such calls on the job's aggregates. They stay listed as unknown, and hold nothing up.
/// The claims of the batch's own jobs are visible but not committed, so they say nothing about their steps.
void end_lost_calls(const Part& part, const Job& job, std::span<const JobPtr> batch, JobRows& rows) {
  constexpr std::chrono::seconds usual_retry{30};
  for (auto& call : rows.calls) {
    if (!may_hold_up(part, call) || rows.now < call.started_at + usual_retry ||
        std::ranges::none_of(
            job.about.aggregates, [&](const auto& key) { return index_key(key) == call.aggregate; }) ||
        std::ranges::any_of(
            batch, [&](const JobPtr& other) { return other->call_job() == call.job; }) ||
        !has_lost_its_job(part, rows.transaction, call))
      continue;
    abandon(call, rows.now);
    rows.transaction.calls().put(std::span(&call, 1));
  }
}

}  // namespace

std::unique_lock<std::recursive_mutex> StepEnvironment::lock_service() {
  const auto limit = step_limits.find(all_steps);
  if (limit == step_limits.end() || limit->second.concurrency > 1) return {};
  return std::unique_lock(service_mutex);
}

StepSession::Exit run_steps(StepEnvironment& environment, StepSession& session, const JobPtr& job,
                            std::map<std::string, Folded>& aggregates, bool follows) {
  using Mode = StepSession::Mode;
  UnitOfWork unit(environment.part, session, environment.limits, environment.clock.now());
  unit.know_newer(environment.handler.newer());
  unit.restore(std::exchange(aggregates, {}));
  auto& journal = unit.journal();
  journal.calls = job->state.calls;
  job->state.calls.records.clear();  // after a timeout, the stored records are the newest
  std::optional<Failure> failure;
  bool has_decided = false;
  session.enter(job, follows);
  try {
    std::unique_lock<std::recursive_mutex> service;
    if (!job->about.steps.empty()) service = environment.lock_service();
    const CrashSite site(environment.part, job->about);
    job->decide(unit);
    has_decided = true;
    journal.check_none_is_left(environment.part);
  } catch (...) {
    failure = current_failure(has_decided ? job->step_name() : unit.running_step());
    failure->reason = unit.shown(std::move(failure->reason));
  }
  auto exit = session.leave();
  if (exit.busy) try {
      std::rethrow_exception(exit.busy);
    } catch (const Busy&) {
      failure = current_failure(failure ? failure->step : job->step_name());
    }
  exit.usage.failed = failure.has_value();
  environment.observe(*job, exit.usage);
  // It has lost its connection. Its step may be back in batches before its next turn, but this job stays isolated.
  if (exit.mode == Mode::void_run || exit.usage.leaves_batch) ++job->state.busy_runs;
  if (exit.mode == Mode::abandoned || exit.mode == Mode::void_run || exit.usage.leaves_batch ||
      (exit.usage.called_outside && exit.mode != Mode::isolated))
    return exit;
  auto& state = job->state;
  state.interruptions = 0;
  state.blame = {};
  state.calls.records = journal.calls.records;
  if (failure) {
    if (failure->kind != Failure::Kind::waiting)
      failure->run = failed_run(unit.tally(), failure->step, job->shown(failure->reason));
    if (job->source.traits.durable && (failure->kind != Failure::Kind::waiting || failure->is_postponed()))
      failure->reason += journal.advice();
    store_failure(state, std::move(*failure), environment.clock.steady());
    return exit;
  }
  state.decision = unit.take_decision();
  state.provisional = follows || exit.usage.touched_database;
  if (exit.usage.database_failed) state.failed_commits = commits_before_blame;
  aggregates = unit.take_aggregates();
  return exit;
}

StepTransaction::Result StepTransaction::run() {
  auto& transaction = session_.transaction();
  KeyGuard guard(transaction.key_locks(), environment_.orphans, jobs_, environment_.leases.owner(),
                 environment_.max_crashes);
  std::vector<JobPtr> admitted;
  std::vector<std::string> sagas;
  bool blames = false;
  for (const auto& job : jobs_) {
    if (!guard.admit(*job, environment_.clock)) continue;
    admitted.push_back(job);
    if (job->stage() == Stage::batched) sagas.push_back(job->saga_id());
    blames |= job->state.failed_commits >= commits_before_blame;
  }
  if (admitted.empty()) return {};
  resources_ = std::make_unique<BatchResources>(transaction.quantities(), environment_.balances, std::move(sagas));
  if (!blames) session_.use_resources(*resources_);
  try {
    run_admitted(admitted, guard);
  } catch (const StaleBalance&) {
    resources_->was_stale();
    for (const auto& job : admitted) ++job->state.failed_commits;
  } catch (const Busy& error) {
    const auto [first, last] = resource_users_.equal_range(error.resource());
    if (error.resource().empty() || first == last) throw;
    for (auto user = first; user != last; ++user) {
      const auto& job = user->second;
      environment_.observe(*job, {.failed = true, .was_busy = true});
      store_failure(job->state, current_failure(job->step_name()), environment_.clock.steady());
    }
  }
  return std::move(result_);
}

void StepTransaction::run_admitted(std::span<const JobPtr> jobs, KeyGuard& guard) {
  const auto now = environment_.clock.now();
  UnitOfWork unit(environment_.part, session_.transaction(), environment_.limits, now);
  auto rows = read(jobs, unit, now);
  for (const auto& job : jobs)
    if (!carry_out(job, rows, unit, guard)) return;
  guard.write();
  commit(rows, unit);
}

JobRows StepTransaction::read(std::span<const JobPtr> jobs, UnitOfWork& unit, TimePoint now) {
  RowRequest request;
  std::vector<Lease> leases;
  std::set<std::string> keys;
  std::set<std::string> claiming;
  std::vector<std::string> call_keys;
  for (const auto& job : jobs) {
    // A committed attempt fences its job, so a call in flight is recorded even after its partition has moved.
    if (const auto& name = job->about.lease;
        !name.empty() && !job->state.has_attempt && std::ranges::find(leases, name, &Lease::name) == leases.end()) {
      if (const auto lease = environment_.leases.held(name))
        leases.push_back(*lease);
      else
        job->state.cancelled = true;
    }
    if (job->state.cancelled) continue;
    const auto claims = request.claims.size();
    job->request(request);
    if (request.claims.size() > claims) claiming.insert(job->about.key);
    for (const auto& key : job->about.aggregates) call_keys.push_back(index_key(key));
    // The worker of a job that may crash loads its aggregates itself, after the attempt has committed.
    const bool loads_later =
        job->stage() == Stage::deferring || (job->stage() == Stage::launching && job->runs_alone());
    if (!job->state.failure && !loads_later) keys.insert(job->about.aggregates.begin(), job->about.aggregates.end());
  }
  std::unique_lock cache(environment_.cache_mutex);
  const auto aggregates = unit.recall(keys, environment_.cache);
  cache.unlock();
  const auto& part = environment_.part;
  auto& transaction = session_.transaction();
  const std::vector<StreamName> streams(request.streams.begin(), request.streams.end());
  auto start =
      transaction.start_batch({leases, environment_.leases.owner(), part.name(), request.claims, streams, aggregates,
                               part.snapshot_shape(), environment_.handler.heard_types(), call_keys, request.commands});
  if (!start.leases_held) throw Error(Disposition::retry, "the lease of a partition has moved to another instance");
  if (!claiming.empty()) fault_point(FaultPoint::claimed, [&](const auto& key) { return claiming.contains(key); });
  unit.fold(aggregates, start.histories);
  JobRows rows{transaction,
               {part.name(), part.fingerprint()},
               now,
               unit.tally(),
               Gate(transaction, part.name(), std::move(start.applied), std::move(start.waiting)),
               std::move(start.claimed)};
  rows.calls = std::move(start.calls);
  if (!request.timers.empty())
    for (const auto& timer : transaction.deadlines().find(request.timers)) rows.timers[timer.id] = timer;
  if (!request.requests.empty()) rows.responses = transaction.idempotency().find(request.requests);
  return rows;
}

bool StepTransaction::carry_out(const JobPtr& job, JobRows& rows, UnitOfWork& unit, KeyGuard& guard) {
  auto& state = job->state;
  if (job->stage() == Stage::deferring && !state.cancelled) {
    job->set_aside(rows);
    result_.moves[job.get()] = Move::store;
    return true;
  }
  bool follows = false;
  for (const auto key : job->keys()) follows |= !keys_.emplace(key).second;
  const bool admitted = !state.cancelled && job->admit(rows);
  state.not_admitted = !admitted;
  if (!admitted && state.provisional) return false;  // the step's own writes are in this transaction
  if (admitted) {
    job->load_calls(rows.calls, rows.now);
    end_lost_calls(environment_.part, *job, jobs_, rows);
    const auto* call = call_in_the_way(environment_.part, rows.calls, job->call_job(), job->saga_id(),
                                       job->about.aggregates, job->about.steps, rows.now);
    // Without an attempt, nothing has kept other jobs off the key since the decision, as after a batch has rolled back.
    if (call != nullptr && (job->needs_run() || (state.decision && !state.has_attempt))) {
      state.decision.reset();
      state.failure = to_failure(AwaitsCall(*call, rows.now), job->step_name());
      if (state.provisional) return false;
    }
  }
  if (job->stage() == Stage::launching && !state.cancelled) {
    if (!job->needs_run()) return true;  // the next transaction claims and records it
    job->prepare_calls(rows.now);
    if (job->is_retried_by_operator()) rows.transaction.calls().put(dismiss_refused(state.calls.records, rows.now));
    state.aggregates = unit.lend(job->about.aggregates);
    guard.begin_attempt(*job, rows.now, timeout_of(*job, environment_.step_limits));
    result_.moves[job.get()] = Move::call;
    return true;
  }
  if (admitted && !state.failure) {
    if (state.failed_commits >= commits_before_blame && job != jobs_.front()) {
      reached_commit_ = true;
      unit.flush();  // a fault in the writes of earlier jobs is not this job's
    }
    const bool runs = job->stage() == Stage::batched;
    if ((runs && !run_inline(job, unit, follows)) || !adopt(*job, unit, runs)) return false;
    if (state.decision)
      for (const auto& change : state.decision->rows.timers.changes)  // a later job of this batch may be that timer
        change.apply_to_all(rows.timers);
  }
  if (admitted && state.failure && state.failure->kind != Failure::Kind::waiting) {
    auto& reason = state.failure->reason;
    if (state.failure->run)
      reason = without_personal(reason, environment_.part, rows.transaction, job->about.aggregates);
    rows.tally.runs.push_back(failed_attempt(environment_.part, *job, *state.failure));
  }
  // An operator may have retried the message during its run. The results of that run's calls hold all the same.
  const bool has_results =
      admitted ? state.failure.has_value() : state.has_attempt && !state.cancelled && job->about.request_key.empty();
  if (has_results) close_attempt(state.calls.records, false, rows.now);
  if (!state.cancelled) job->record(rows, admitted);
  if (has_results) rows.transaction.calls().put(state.calls.records);
  if (admitted && state.failure && job->has_open_call())
    guard.reserve(*job, rows.now);
  else
    guard.end_attempt(*job, admitted);
  result_.moves[job.get()] = Move::finish;
  return true;
}

bool StepTransaction::run_inline(const JobPtr& job, UnitOfWork& unit, bool follows) {
  // A step that has become slow leaves the batch, rather than running a hundred times in a row.
  if (slow_time_ > 5 * StepProfiles::batch_patience && !job->about.steps.empty()) return false;
  auto aggregates = unit.lend(job->about.aggregates);
  const auto [mode, usage, busy] = run_steps(environment_, session_, job, aggregates, follows);
  if (mode != StepSession::Mode::batch) {
    result_.evicted = job;
    result_.abandoned = mode == StepSession::Mode::abandoned;
    return false;
  }
  if (busy) return false;
  const auto used = resources_->take_used();
  // A failure counts only if the balances that the step saw were right.
  if (auto failure = std::exchange(job->state.failure, std::nullopt)) {
    if (!used.empty() && !usage.database_failed) resources_->verify();
    job->state.failure = std::move(failure);
  }
  for (const auto& resource : used) resource_users_.emplace(resource, job);
  if (usage.slow())
    slow_time_ +=
        std::min<std::chrono::nanoseconds>(usage.own_time + usage.database_time, StepProfiles::batch_patience);
  unit.restore(std::move(aggregates));
  return true;
}

bool StepTransaction::adopt(Job& job, UnitOfWork& unit, bool applied) {
  auto& state = job.state;
  if (!state.decision) return false;
  const auto& decision = *state.decision;
  const bool blame = state.failed_commits >= commits_before_blame;
  try {
    if (!applied && !unit.apply(decision)) throw VersionConflict(job.about.key);
    unit.adopt(decision);
    if (blame) unit.flush();
    return true;
  } catch (const VersionConflict&) {
    state.decision.reset();
    throw;
  } catch (...) {
    auto failure = current_failure(job.step_name());
    failure.run = failed_run(decision.tally, failure.step, job.shown(failure.reason));
    store_failure(state, std::move(failure), environment_.clock.steady());
    return false;
  }
}

void StepTransaction::commit(JobRows& rows, UnitOfWork& unit) {
  reached_commit_ = true;
  auto& transaction = rows.transaction;
  resources_->flush();
  unit.flush_last();
  store_step_records(transaction, unit.tally());
  rows.gate.store();
  if (!rows.new_pending.empty()) transaction.pending().put_waiting(environment_.part.name(), rows.new_pending);
  if (!rows.new_responses.empty()) transaction.idempotency().put(rows.new_responses, response_retention);
  if (!rows.executed_commands.empty())
    transaction.idempotency().put(rows.executed_commands, executed_command_retention);
  reach(&JobSource::Traits::before_commit);
  result_.recorded = transaction.commit();
  reach(&JobSource::Traits::after_commit);
  result_.committed = true;
  resources_->committed();
  result_.tally = std::move(unit.tally());
  const std::scoped_lock cache(environment_.cache_mutex);
  for (auto& [key, aggregate] : unit.take_aggregates()) {
    const auto bytes = aggregate.facts.aggregate_bytes();
    environment_.cache.put(key, std::move(aggregate), bytes);
  }
}

void StepTransaction::reach(FaultPoint JobSource::Traits::* point) const {
  for (const auto& job : jobs_)
    if (const auto move = result_.moves.find(job.get());
        move != result_.moves.end() && move->second != Move::call && !job->state.cancelled)
      fault_point(job->source.traits.*point, [&](const auto& key) { return key == job->about.key; });
}

}  // namespace quadrille::runtime
