#include "runtime/engine/commit/step_transaction.hpp"

#include "core/busy.hpp"
#include "runtime/engine/commit/lost_calls.hpp"
#include "runtime/engine/commit/optimistic_commit.hpp"
#include "runtime/engine/jobs/failed_attempt.hpp"
#include "runtime/engine/scheduling/step_profiles.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/records/step_recorder.hpp"
#include "runtime/steps/personal_text.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A decision that was made without an attempt is not protected: another instance may have begun a call since.
bool may_be_overtaken(const Job& job) {
  if (job.needs_run()) return true;
  return job.result.decision() != nullptr && !job.attempt.exists();
}

/// The job's calls have results that no decision stores.
bool leaves_call_results(const Job& job) {
  if (job.result.is_admitted()) return job.result.failure() != nullptr;
  // An operator may have retried the message during its run. The results of that run's calls hold all the same.
  const bool is_command = !job.about.request_key.empty();
  return job.result.is_refused() && job.attempt.exists() && !is_command;
}

}  // namespace

StepTransaction::Result StepTransaction::run(Transaction& transaction, BatchOpening& opening, const Workers& workers) {
  if (own_ != nullptr && own_->last_writes) transaction.step_sql().end_with_commit(*own_->last_writes);
  KeyGuard keys(opening, environment_.orphans, jobs_, environment_.leases.owner(), environment_.max_crashes);
  select(keys);
  if (jobs_.empty()) return {};

  const auto now = environment_.clock.now();
  UnitOfWork unit(environment_.part, transaction, environment_.limits, now);
  BatchReader reader(environment_, transaction, unit, now);
  auto rows = reader.read(opening, jobs_, invariants_);
  DeferredResources deferred(environment_, transaction, jobs_);
  Batch batch{opening, keys, unit, reader, rows, deferred};
  try {
    work_and_commit(batch, workers);
  } catch (const StaleBalance&) {  // the batch is rolled back, and locks its resources next time
    deferred.note_stale_balance();
    for (const auto& job : jobs_)
      if (job->result.has_deferred_changes()) job->retries.note_failed_commit();
  } catch (const Busy& error) {  // only the jobs that use the locked resource fail, and the others commit without them
    if (error.resource().empty()) throw;
    for (const auto& job : deferred.users_of(error.resource())) {
      if (job->result.decision() == nullptr) continue;
      fail(*job, current_failure(job->step_name()));
      result_.outdated.push_back(job);
    }
  }
  return std::move(result_);
}

void StepTransaction::work_and_commit(Batch& batch, const Workers& workers) {
  carry_out(jobs_, batch);
  if (!result_.outdated.empty()) return;

  if (const auto decided = run_quick(workers); !decided.empty()) {
    // Loading has only assumed their versions, so that a chain could go on. Now they claim and advance for real.
    batch.rows.versions.drop_assumptions();
    batch.reader.assume_claimed(decided, batch.rows);
    carry_out(decided, batch);
    if (!result_.outdated.empty()) return;
  }

  batch.keys.write();
  // A job in that stage has no attempt and writes nothing, so a batch of such jobs saves the commit.
  const auto only_loads = [](const JobPtr& job) { return job->stage() == Stage::loading; };
  if (!std::ranges::all_of(jobs_, only_loads)) commit(batch);
  advance_jobs(batch.unit);
}

void StepTransaction::select(KeyGuard& keys) {
  std::vector<JobPtr> selected;
  std::set<DecisionMark> decisions;
  std::set<std::string> stopped_queues;  // their later jobs must not overtake
  for (const auto& job : jobs_) {
    if (stopped_queues.contains(job->about.key)) continue;
    discard_doubtful_decision(*job, decisions);
    const bool has_lost_its_result = job->stage() == Stage::committing && !job->can_be_recorded();
    if (has_lost_its_result || !keys.admit(*job, environment_.clock)) {
      stopped_queues.insert(job->about.key);
      continue;
    }
    if (const auto* decided = job->result.decided()) decisions.insert(decided->mark);
    selected.push_back(job);
  }
  jobs_ = std::move(selected);
}

// After repeated failed commits, predicted resources are a likely cause. The next run predicts none, so that an error
// reaches the step that has caused it.
void StepTransaction::discard_doubtful_decision(Job& job, const std::set<DecisionMark>& selected) const {
  if (job.result.has_lost_its_basis(selected))
    job.run_again(Rerun::chain);
  else if (job.retries.is_suspected(environment_.tuning) && job.result.has_deferred_changes())
    job.run_again(Rerun::commit_failed);
}

void StepTransaction::carry_out(std::span<const JobPtr> jobs, Batch& batch) {
  for (const auto& job : jobs) {
    const bool follows_outdated = !result_.outdated.empty() && result_.outdated.back()->about.key == job->about.key;
    if (follows_outdated) continue;
    if (job->stage() == Stage::deferring) {
      job->set_aside(batch.rows);
    } else if (job->stage() != Stage::committing) {
      load(*job, batch);
    } else if (!record(job, batch)) {
      result_.outdated.push_back(job);
      if (reached_commit_) return;  // the transaction may be aborted
    }
  }
}

std::vector<JobPtr> StepTransaction::run_quick(const Workers& workers) {
  auto loaded = jobs_;
  std::erase_if(loaded, [](const JobPtr& job) { return !job->is_loading(); });
  auto chains = chains_of(loaded);
  const auto is_quick = [](const JobPtr& job) { return job->needs_run() && job->stage() == Stage::loading; };
  std::erase_if(chains, [&](const auto& chain) { return !std::ranges::all_of(chain, is_quick); });
  if (chains.empty()) return {};
  for (const auto& chain : chains)
    for (const auto& job : chain) job->enter(Stage::running);
  const auto unfinished = workers(std::move(chains));

  // A job that has not decided leaves the transaction. An unfinished one belongs to its worker, and is not examined.
  std::vector<JobPtr> remaining;
  std::vector<JobPtr> decided;
  for (const auto& job : jobs_) {
    if (unfinished.contains(job)) continue;
    if (job->stage() != Stage::running) {
      remaining.push_back(job);
    } else if (job->result.decision() == nullptr) {
      job->enter(Stage::queued);
    } else {
      job->enter(Stage::committing);
      remaining.push_back(job);
      decided.push_back(job);
    }
  }
  jobs_ = std::move(remaining);
  return decided;
}

void StepTransaction::admit(Job& job, JobRows& rows) {
  if (job.result.is_cancelled()) return;
  job.result.note_admission(job.admit(rows));
  if (!job.result.is_admitted()) return;
  // A transaction that is older than the job's calls may not see their records.
  if (own_ == nullptr || !own_->spans_call) job.load_calls(rows.calls, rows.now);
  end_lost_calls(environment_.part, job, jobs_, rows);
  const auto* call = call_in_the_way(environment_.part, rows.calls, job.about.call_job, job.saga_id(),
                                     job.about.aggregates, job.about.steps, rows.now);
  if (call != nullptr && may_be_overtaken(job)) fail(job, AwaitsCall(*call, rows.now).as_failure(job.step_name()));
}

void StepTransaction::load(Job& job, Batch& batch) {
  admit(job, batch.rows);
  if (!job.needs_run()) return;  // the next transaction claims and records it
  if (const auto& advances = job.about.advances)
    batch.rows.versions.assume_applied(advances->stream, advances->version);
  batch.reader.load_aggregates(job);
  OptimisticCommit::note_load(job, batch.rows);
  if (job.stage() == Stage::attempting) begin_attempt(job, batch);
}

void StepTransaction::begin_attempt(Job& job, Batch& batch) {
  auto& rows = batch.rows;
  job.prepare_calls(rows.now);
  if (job.about.is_retried_by_operator) rows.transaction.calls().put(dismiss_refused(job.calls.records, rows.now));
  batch.keys.begin_attempt(job, rows.now, timeout_of(job, environment_.step_limits));
}

bool StepTransaction::record(const JobPtr& job, Batch& batch) {
  auto& rows = batch.rows;
  auto& result = job->result;
  admit(*job, rows);
  if (result.is_admitted() && result.has_lost_its_basis(adopted_)) job->run_again(Rerun::chain);
  if (!job->can_be_recorded()) return false;

  const auto* decided = result.is_admitted() ? result.decided() : nullptr;
  // A step's own transaction has its SQL, which must not commit without its decision.
  if (own_ != nullptr && decided == nullptr) return false;
  if (decided != nullptr && !adopt(job, *decided, batch)) return false;

  if (auto* failure = result.failure()) {
    if (result.is_admitted()) record_failed_attempt(*job, *failure, rows);
    result.write_log();
  }
  const bool stores_calls = leaves_call_results(*job);
  if (stores_calls) close_attempt(job->calls.records, rows.now);
  if (!result.is_cancelled()) job->record(rows);
  if (stores_calls) rows.transaction.calls().put(job->calls.records);
  batch.keys.end_attempt(*job, rows.now);
  return true;
}

void StepTransaction::record_failed_attempt(const Job& job, Failure& failure, JobRows& rows) const {
  // A wait is no attempt, and neither is an operator's result that is refused.
  if (failure.kind == Failure::Kind::waiting || job.about.is_by_hand) return;
  if (failure.run)
    failure.reason = without_personal(failure.reason, environment_.part, rows.transaction, job.about.aggregates);
  rows.tally.runs.push_back(failed_attempt(environment_.part, job, failure));
}

bool StepTransaction::is_current(Job& job, const Decision& decision, Batch& batch) {
  const auto read_at = job.loaded.read_at();
  const bool may_predate_erasure = batch.rows.now - aggregate_lifetime > read_at;
  for (const auto& seen : decision.based_on) {
    if (!batch.reader.is_current(seen)) return false;
    if (!may_predate_erasure || !batch.rows.transaction.events().was_erased_since(seen.stream, read_at)) continue;
    if (!job.attempt.exists()) return false;  // an erasure waits only for attempts
    job.loaded.discard();                     // the erased values must not return to the cache
  }
  return true;
}

bool StepTransaction::adopt(const JobPtr& job, const Decided& decided, Batch& batch) {
  const auto& decision = decided.decision;
  // The decision was made outside this transaction, so its versions and balances must still hold.
  if (!is_current(*job, decision, batch) || !batch.deferred.add(job, decided.deferred)) {
    job->run_again(Rerun::outdated);
    return false;
  }
  if (const char* rule = invariants_.add(*job, decided)) {
    const auto reason =
        std::string("rolled back, because Quadrille has violated its invariant that ") + rule + "; report this fault";
    fail(*job, {Failure::Kind::transient, reason, ReasonClass::technical, job->step_name()});
    return false;
  }
  if (!write_decision(job, decided, batch)) return false;
  adopted_.insert(decided.mark);
  for (const auto& event : decision.events) environment_.notice_waits.add_opened(event, opened_waits_);
  batch.reader.note_appended(decision.events);
  return true;
}

bool StepTransaction::write_decision(const JobPtr& job, const Decided& decided, Batch& batch) {
  auto& transaction = batch.rows.transaction;
  // After failed commits, the job's writes are sent by themselves, so that an error shows whose fault it is.
  const bool is_suspected = job->retries.is_suspected(environment_.tuning);
  if (is_suspected) {
    reached_commit_ = true;
    if (job != jobs_.front()) batch.unit.flush();  // a fault in the writes of earlier jobs is not this job's
  }
  try {
    for (const auto& write : decided.deferred.writes) write(transaction);
    for (const auto& correlation : decided.deferred.correlations) {
      if (job->retries.has_competed())  // its value may have failed the last commit
        OpenTransaction(transaction).correlate(correlation);
      else
        correlations_.push_back(correlation);
    }
    batch.unit.adopt(decided.decision);
    batch.unit.restore(job->loaded.take());
    if (is_suspected) batch.unit.flush();
    return true;
  } catch (const std::exception& error) {
    if (own_ != nullptr && dynamic_cast<const Conflict*>(&error) != nullptr) throw;
    reached_commit_ = true;
    blame_for_write(*job, decided.decision, batch);
    return false;
  }
}

void StepTransaction::blame_for_write(Job& job, const Decision& decision, const Batch& batch) {
  const bool rests_on_predictions = !batch.opening.has_read_rows() || job.result.has_deferred_changes();
  if (rests_on_predictions) return job.run_again(Rerun::commit_failed);
  auto failure = current_failure(job.step_name());
  failure.run = failed_run(decision.tally, failure.step, job.shown(failure.reason));
  auto lines = job.result.take_log();
  fail(job, std::move(failure));
  if (job.result.failure() != nullptr) job.result.hold_log(std::move(lines));
}

void StepTransaction::fail(Job& job, Failure failure) const {
  job.fail(std::move(failure), environment_.clock.steady(), environment_.tuning);
}

// These writes travel together with the commit. Those named `_last` await no answer, so the commit throws their errors.
// The resources come at the end, because other transactions wait for their rows.
void StepTransaction::write_rows(Batch& batch) {
  auto& rows = batch.rows;
  auto& transaction = rows.transaction;
  const auto& participant = environment_.part.name();
  if (std::ranges::contains(jobs_, Stage::attempting, &Job::stage))
    transaction.events().prepare_append(batch.reader.cached_versions());
  batch.unit.flush_last();
  if (const auto& claims = batch.reader.assumed_claims(); !claims.empty())
    transaction.inbox().claim_last(participant, claims);
  store_step_records(transaction, batch.unit.tally());
  rows.versions.store(transaction, participant);
  if (!rows.new_pending.empty()) transaction.pending().put_waiting(participant, rows.new_pending);
  if (!rows.new_responses.empty()) transaction.idempotency().put(rows.new_responses, response_retention);
  if (!rows.new_deliveries.empty()) transaction.idempotency().put(rows.new_deliveries, delivery_retention);
  if (!rows.executed_commands.empty())
    transaction.idempotency().put(rows.executed_commands, executed_command_retention);
  if (!correlations_.empty()) transaction.sagas().correlate_last(correlations_, all_bound_);
  const auto notices = notice_queue(participant);
  if (!rows.new_notices.empty()) transaction.pending().put_waiting(notices, rows.new_notices);
  if (!opened_waits_.empty()) transaction.pending().wake_notices(notices, opened_waits_);
  batch.deferred.write_resources();
}

void StepTransaction::commit(Batch& batch) {
  reached_commit_ = true;
  write_rows(batch);
  reach(&JobSource::Traits::before_commit);
  result_.recorded = batch.rows.transaction.commit();
  reach(&JobSource::Traits::after_commit);
  result_.committed = true;
  batch.deferred.note_commit();
  if (all_bound_) environment_.notice_waits.remember(correlations_, batch.rows.now);
  result_.tally = std::move(batch.unit.tally());
}

void StepTransaction::advance_jobs(UnitOfWork& unit) {
  // Decisions that build on these can commit from now on.
  for (const auto& mark : adopted_) *mark = true;
  for (const auto& job : jobs_) {
    if (job->is_loading()) {
      job->enter(job->needs_run() ? Stage::running : Stage::queued);
      continue;
    }
    job->enter(Stage::done);
    if (job->result.is_admitted()) job->result.write_log();
  }
  const std::scoped_lock cache(environment_.cache_mutex);
  for (auto& [key, aggregate] : unit.take_aggregates()) {
    const auto bytes = aggregate.facts.aggregate_bytes();
    environment_.cache.put(key, std::move(aggregate), bytes);
  }
}

void StepTransaction::reach(FaultPoint JobSource::Traits::* point) const {
  for (const auto& job : jobs_)
    if (!job->is_loading() && !job->result.is_cancelled())
      fault_point(job->source.traits.*point, [&](const auto& key) { return key == job->about.key; });
}

}  // namespace quadrille::runtime
