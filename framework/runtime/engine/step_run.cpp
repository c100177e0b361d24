#include "runtime/engine/step_run.hpp"

#include "core/utf8.hpp"
#include "runtime/engine/crashes/crash_witness.hpp"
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
      session(environment, *job, {chain.last != nullptr, habits}),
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
      session.apply_resources();  // the failure counts only if the results that led to it were right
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
    } catch (const std::exception&) {
      failure = current_failure(failure ? failure->step : job->step_name());
    }
  keep_for_next_run(*result, failure);
  if (result->rerun || failure) result->own.reset();  // rolls back
  if (const auto reason = result->rerun) {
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

void StepRun::keep_for_next_run(const StepSession::Result& result, const std::optional<Failure>& failure) {
  auto& journal = unit_.journal();
  job->transaction_kind = result.kind;
  job->caught_duplicates = result.duplicates;
  job->calls.records = journal.calls.records;
  job->calls.results = std::move(journal.calls.results);
  if (result.kind == TransactionKind::writes || job->calls.results.empty()) return;

  // Another run may read other rows, and then leave out a call that this one has made.
  auto discarded = job->calls.discarded.value_or(DiscardedRuns());
  // A step that refuses or fails often reverses its earlier call with a later one, which must then not be left out. A
  // run that was ended early might have done so too.
  if (journal.has_refused || failure) discarded.may_have_reversed = true;
  job->calls.discarded = discarded;
}

void StepRun::store_failure(Failure failure) {
  const bool waits = failure.kind == Failure::Kind::waiting;
  if (!waits) failure.run = failed_run(unit_.tally(), failure.step, job->shown(failure.reason));
  const bool waits_for_another_step = waits && !failure.is_postponed();
  if (job->is_durable() && !waits_for_another_step) unit_.journal().advise(failure);
  const bool is_parked_with_a_call = failure.hopeless() && job->has_open_call();
  if (is_parked_with_a_call && failure.needs_settlement && unit_.journal().calls.discarded)
    failure.reason +=
        "; the step has run again after its call, and its SQL has returned something else. Build the request from "
        "the trigger, step.now() and the call's key, or lock its rows with FOR UPDATE";
  job->fail(std::move(failure), environment_.clock.steady(), environment_.tuning);
  if (job->result.failure() != nullptr) job->result.build_on(chain_.last);
}

void StepRun::store_decision(StepSession::Result& result) {
  const auto& decided = job->result.set_decision({unit_.take_decision(), std::move(result.deferred)});
  environment_.notice_waits.expect(decided.deferred.correlations, environment_.clock.steady());
  job->result.build_on(std::exchange(chain_.last, decided.mark));
  chain_.aggregates = unit_.take_aggregates();
  job->loaded.note_decision_from(chain_.aggregates);
}

}  // namespace quadrille::runtime
