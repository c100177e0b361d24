#include "runtime/engine/commit/batch_committer.hpp"

#include "core/backoff.hpp"
#include "core/busy.hpp"
#include "runtime/engine/commit/optimistic_commit.hpp"
#include "runtime/engine/jobs/failed_attempt.hpp"
#include "runtime/records/step_spans.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

const Backoff after_error{std::chrono::milliseconds(100), std::chrono::seconds(10)};

bool has_decided_after_a_call(const JobPtr& job) {
  return job->result.decision() != nullptr && !job->calls.records.empty();
}

}  // namespace

bool BatchCommitter::commit(std::span<const JobPtr> jobs, std::shared_ptr<StepSession::OwnTransaction> own,
                            const StepTransaction::Workers& workers) {
  const telemetry::Stopwatch watch;
  std::vector<JobPtr> callers;
  std::ranges::copy_if(jobs, std::back_inserter(callers), has_decided_after_a_call);

  auto result = own ? in_own_transaction(jobs.front(), *own, workers)
                    : in_shared_transaction({jobs.begin(), jobs.end()}, workers);
  own.reset();  // frees its share of the connections

  store_answers(callers);
  if (!result.committed) return false;
  report(result);
  context_.instruments.metrics.observe(telemetry::Histogram::transaction_duration, watch.seconds(),
                                       {jobs.front()->source.traits.label});
  return true;
}

BatchCommitter::Result BatchCommitter::in_shared_transaction(std::vector<JobPtr> jobs,
                                                             const StepTransaction::Workers& workers) {
  const auto began = context_.clock.steady();
  // The transaction is repeated without assumptions if one was wrong, or if a job's decision was outdated. The batch
  // drops such a job from `jobs`, so the loop ends.
  for (bool may_assume = assumptions_.are_allowed(jobs, began);; may_assume = false) {
    StepTransaction batch(environment_, jobs, nullptr);
    try {
      const auto transaction = context_.store.begin();
      auto* pipeline = may_assume ? transaction->pipeline() : nullptr;
      auto& locks = transaction->key_locks();
      const auto opening = pipeline == nullptr
                               ? std::make_unique<BatchOpening>(locks)
                               : std::make_unique<AssumedKeys>(locks, *pipeline, jobs, context_.leases.owner());
      auto result = batch.run(*transaction, *opening, workers);
      if (result.outdated.empty()) return result;
    } catch (const WrongAssumption&) {
      assumptions_.note_wrong(began);
    } catch (const VersionConflict&) {
      note_version_conflict(jobs);
      return {};
    } catch (const std::exception&) {
      note_error(jobs, batch);
      return {};
    }
  }
}

BatchCommitter::Result BatchCommitter::in_own_transaction(const JobPtr& author, StepSession::OwnTransaction& own,
                                                          const StepTransaction::Workers& workers) {
  std::vector jobs{author};
  StepTransaction batch(environment_, jobs, &own);
  Result result;
  try {
    const auto transaction = std::move(own.transaction);
    auto& locks = transaction->key_locks();
    // A stored copy of the job's message has to be read after all.
    const auto opening = own.is_optimistic && !author->has_copy
                             ? std::make_unique<OptimisticCommit>(locks, std::span(&author, 1), context_.leases.owner())
                             : std::make_unique<BatchOpening>(locks);
    result = batch.run(*transaction, *opening, workers);
  } catch (const Conflict&) {
    author->run_again(Rerun::conflict);
  } catch (const VersionConflict&) {
    note_version_conflict(jobs);
  } catch (const std::exception&) {
    if (!own.is_optimistic) note_error(jobs, batch);  // the next run checks what this one has assumed
  }
  // The step's SQL is rolled back, so its decision cannot commit later.
  if (!result.committed && author->result.decision() != nullptr) author->run_again(Rerun::commit_failed);
  return result;
}

void BatchCommitter::note_version_conflict(std::span<const JobPtr> jobs) const {
  context_.instruments.metrics.add(telemetry::Counter::version_conflicts);
  for (const auto& job : jobs)
    if (job->result.decision() != nullptr) job->run_again(Rerun::outdated);
}

void BatchCommitter::note_error(std::span<const JobPtr> jobs, const StepTransaction& transaction) const {
  auto failure = current_failure("");
  // The lock was one of the batch and not of a step's SQL, so it is an ordinary temporary error.
  if (failure.kind == Failure::Kind::busy) failure.kind = Failure::Kind::transient;
  const bool at_commit = transaction.reached_commit();
  const bool others_may_be_at_fault = failure.kind == Failure::Kind::contention || (at_commit && jobs.size() > 1);
  const auto now = context_.clock.steady();
  const auto delay = after_error.delay(jobs.empty() ? 1 : jobs.front()->retries.delays() + 1);

  auto shown = failure.reason;
  for (const auto& job : jobs) {
    shown = job->shown(std::move(shown));
    if (at_commit && !job->is_loading()) job->retries.note_failed_commit();
    job->retries.delay_until(now + delay);
    // A client waits for a job that is not durable, and gets the error instead of further tries.
    if (!job->is_durable() && !others_may_be_at_fault) give_up(*job, failure);
  }
  // What a client has sent must not stop the participant, and the error is logged with its response.
  if (std::ranges::any_of(jobs, &Job::is_durable)) {
    if (failure.kind == Failure::Kind::fatal)
      context_.stopper.stop_because(shown);
    else
      context_.log.warn("batch of " + std::to_string(jobs.size()) + " not committed, retrying: " + shown);
  }
  on_error_(shown_error(shown), now);
}

void BatchCommitter::give_up(Job& job, const Failure& failure) const {
  if (job.result.is_cancelled()) return;
  job.result.set_failure(failure);
  job.result.cancel();
  if (const auto& spans = context_.instruments.spans)  // no transaction will record this attempt
    spans->add(step_spans({.runs = {failed_attempt(context_.part, job, failure)}}));
}

void BatchCommitter::report(Result& result) const {
  context_.publish(std::move(result.recorded));
  result.tally.report(context_.instruments.metrics);
  for (const auto& [text, fields] : result.tally.warnings) context_.log.warn(text, fields);
  if (const auto& spans = context_.instruments.spans) spans->add(step_spans(result.tally));
}

void BatchCommitter::store_answers(std::span<const JobPtr> jobs) const try {
  std::vector<CallRecord> answered;
  for (const auto& job : jobs) {
    if (!job->needs_run()) continue;
    for (auto call : job->calls.records) {
      if (!call.is_pending() || !call.has_provider_answer()) continue;
      call.expires_at = context_.clock.now() + call_retention_without_end;
      answered.push_back(std::move(call));
    }
  }
  if (answered.empty()) return;
  const auto transaction = context_.store.begin();
  transaction->calls().put(answered);
  transaction->commit();
} catch (const std::exception&) {
  context_.log.debug("cannot store the answers of outside calls before the next attempt");
}

}  // namespace quadrille::runtime
