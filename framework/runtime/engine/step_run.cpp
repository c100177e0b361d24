#include "runtime/engine/step_run.hpp"

#include "core/utf8.hpp"
#include "runtime/engine/crash_witness.hpp"
#include "runtime/records/step_recorder.hpp"

#include <unordered_map>

namespace quadrille::runtime {
namespace {

/// The journal knows whether the step has stopped for a provider or for the broker's backlog.
void explain_by_calls(Failure& failure, const CallJournal& journal) {
  if (journal.waits_to_catch_up && failure.is_postponed()) failure.waits_for = WaitsFor::catch_up;
  const auto& outage = journal.outage;
  failure.is_due_to_provider = journal.has_call_failed_for_now || outage.has_value();
  if (!outage) return;
  failure.kind = Failure::Kind::waiting;
  failure.waits_for = WaitsFor::provider;
  failure.awaited = to_text(outage->provider);
  failure.reason.insert(0, "waits for provider " + outage->provider + ": ");
  failure.reason_class = ReasonClass::overload;
  failure.delay = std::max(failure.delay, outage->delay);
}

}  // namespace

std::vector<std::vector<JobPtr>> chains_of(std::span<const JobPtr> jobs) {
  // Union-find: each job points to an earlier one of its chain, and the first one to itself.
  std::vector<std::size_t> parents;
  const auto first_of = [&](std::size_t job) {
    while (parents[job] != job) job = parents[job];
    return job;
  };
  std::unordered_map<std::string_view, std::size_t> users;
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    parents.push_back(i);
    for (const auto key : jobs[i]->keys()) {
      const auto [first, later] = std::minmax({first_of(i), first_of(users.try_emplace(key, i).first->second)});
      parents[later] = first;
    }
  }
  std::vector<std::vector<JobPtr>> chains(jobs.size());
  for (std::size_t i = 0; i < jobs.size(); ++i) chains[first_of(i)].push_back(jobs[i]);
  std::erase_if(chains, [](const auto& chain) { return chain.empty(); });
  return chains;
}

StepRun::StepRun(StepEnvironment& environment, JobPtr its_job, Chain& chain, StepProfiles::Habits habits)
    : job(std::move(its_job)),
      began(environment.clock.steady()),
      session(environment, *job, {chain.last != nullptr, chain.has_sql, std::move(habits)}),
      environment_(environment),
      chain_(chain),
      unit_(environment.part, session, environment.limits, environment.clock.now()),
      new_events_(job->loaded.take_new_events()) {
  unit_.know_newer(environment.handler.newer());
  unit_.restore(std::exchange(chain.aggregates, {}));
  unit_.restore(job->loaded.take());
  unit_.journal().calls = job->calls;
  job->calls.records.clear();  // after a timeout, the stored records are the newest
}

std::optional<Failure> StepRun::decide() {
  bool has_decided = false;
  try {
    std::unique_lock<std::recursive_mutex> service;
    if (!job->about.steps.empty()) service = environment_.lock_service();
    const CrashSite site(environment_.part, job->about);
    unit_.fold(new_events_.streams, std::exchange(new_events_.histories, {}));
    job->decide(unit_);
    has_decided = true;
    // A call of an earlier attempt that this run has not made again must be listed, or park the job.
    unit_.journal().leave_out_answers(environment_.clock.now());
    unit_.journal().check_none_is_left(environment_.part);
    return std::nullopt;
  } catch (...) {
    auto failure = current_failure(has_decided ? job->step_name() : unit_.running_step());
    failure.reason = unit_.shown(std::move(failure.reason));
    explain_by_calls(failure, unit_.journal());
    try {
      session.catch_up("direct");  // the failure counts only if the results that led to it were right
    } catch (...) {
      return current_failure(failure.step);
    }
    return failure;
  }
}

std::optional<StepSession::Result> StepRun::run() {
  auto failure = decide();
  auto result = session.finish();
  if (!result) return result;
  // The session's own error, such as a lock timeout, fails the run even if the step has caught it.
  if (result->error) try {
      std::rethrow_exception(result->error);
    } catch (const Error&) {
      failure = current_failure(failure ? failure->step : job->step_name());
    }
  job->calls.records = unit_.journal().calls.records;
  keep_hints(*result, failure);
  // A borrower may have failed on rows that are never committed.
  const bool has_borrowed = result->own && result->own->loan;
  if (failure && has_borrowed && !result->rerun) {
    result->rerun = Rerun::loan_ended;
    result->suits_loans = false;
  }
  if (result->rerun || failure) result->own.reset();  // rolls back

  const bool rows_have_changed = result->rerun == Rerun::rows_changed;
  if (rows_have_changed) job->retries.note_changed_rows();
  if (rows_have_changed && job->retries.rows_changed_too_often(environment_.tuning)) {
    failure = {Failure::Kind::transient,
               "the rows that the step reads and then writes keep changing; add FOR UPDATE to its query",
               ReasonClass::overload, job->step_name()};
  } else if (const auto reason = result->rerun) {
    job->run_again(*reason);
    return result;
  }

  // The step has come to its end, so it is not what has crashed earlier processes.
  job->attempt.forget_crashes();
  if (failure)
    store_failure(std::move(*failure));
  else
    store_decision(*result);
  if (!job->needs_run()) job->result.hold_log(std::move(result->log));
  return result;
}

void StepRun::keep_hints(const StepSession::Result& result, const std::optional<Failure>& failure) {
  const bool was_busy = failure && failure->kind == Failure::Kind::busy;
  auto& hints = job->lock_hints;
  hints.early_locks = session.reads().needed();
  if (was_busy) hints.first_turns = session.reads().turns();
  hints.blocked_statement = was_busy ? session.reads().blocked() : std::nullopt;
  // It has come to a call with a whole table locked. Later runs take narrower locks, until that call has its answer.
  if (result.had_wide_lock) hints.narrow_until = job->answers();

  // The next run may read other rows, and then change or leave out a call that this one has made.
  const bool runs_again = result.rerun || was_busy;
  if (!runs_again || hints.early_locks.empty() || job->answers() == 0) return;
  auto discarded = job->calls.discarded.value_or(DiscardedRuns());
  if (result.next_request) discarded.next_requests.insert(*result.next_request);
  // A step that refuses or fails often reverses its earlier call with a later one, which must then not be left out.
  const bool has_thrown_by_itself = failure && !was_busy && !result.next_request;
  if (unit_.journal().has_refused || has_thrown_by_itself) discarded.may_have_reversed = true;
  job->calls.discarded = std::move(discarded);
}

void StepRun::store_failure(Failure failure) {
  const bool waits = failure.kind == Failure::Kind::waiting;
  if (!waits) failure.run = failed_run(unit_.tally(), failure.step, job->shown(failure.reason));
  const bool waits_for_another_step = waits && !failure.is_postponed();
  if (job->is_durable() && !waits_for_another_step) unit_.journal().advise(failure);
  const bool is_parked_with_a_call = failure.hopeless() && job->has_open_call();
  if (is_parked_with_a_call && job->retries.has_seen_rows_change())
    failure.reason.insert(
        0, "rows that the step had read have changed, so it ran again (FOR UPDATE in its query prevents that): ");
  job->fail(std::move(failure), environment_.clock.steady(), environment_.tuning);
  if (job->result.failure() != nullptr) job->result.build_on(chain_.last);
}

void StepRun::store_decision(StepSession::Result& result) {
  const auto& decided = job->result.set_decision({unit_.take_decision(), std::move(result.deferred)});
  const auto& deferred = decided.deferred;
  environment_.notice_waits.expect(deferred.correlations, environment_.clock.steady());
  job->result.build_on(std::exchange(chain_.last, decided.mark));
  // The step has caught an error of its own transaction, which may fail the commit.
  const bool has_caught_an_error = result.own && result.has_failed;
  if (has_caught_an_error && deferred.changes.empty()) job->retries.suspect(environment_.tuning);
  chain_.aggregates = unit_.take_aggregates();
  job->loaded.note_decision_from(chain_.aggregates);
  for (const auto& change : deferred.changes) chain_.has_sql |= std::holds_alternative<DeferredStatement>(change);
}

}  // namespace quadrille::runtime
