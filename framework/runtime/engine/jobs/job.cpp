#include "runtime/engine/jobs/job.hpp"

#include "runtime/records/step_recorder.hpp"

#include <cassert>

namespace quadrille::runtime {
namespace {

[[maybe_unused]] bool may_follow(Stage next, Stage last) {
  using enum Stage;
  switch (next) {
    case queued:
      return last != done;
    case loading:
    case attempting:
    case deferring:
      return last == queued;
    case running:
      return last == loading || last == attempting;
    case committing:
    case done:
      return last != done;
  }
  return false;
}

Job::Description with_defaults(Job::Description about) {
  if (about.call_job.empty()) about.call_job = about.id;
  if (about.row_id.empty()) {
    about.row_id = about.call_job;
    if (!about.steps.empty()) about.row_step = *about.steps.begin();
  }
  return about;
}

}  // namespace

Job::Job(JobSource& its_source, Description description)
    : source(its_source), about(with_defaults(std::move(description))), cause_{.saga_id = about.log.saga} {}

std::vector<std::string_view> Job::keys() const {
  std::vector<std::string_view> all(about.aggregates.begin(), about.aggregates.end());
  if (!about.aggregates.contains(about.key)) all.emplace_back(about.key);
  return all;
}

bool Job::was_skipped() const {
  const auto* decision = result.decision();
  if (decision == nullptr) return false;
  if (about.is_notice) return false;  // its step runs even if the rules forbid its event
  const auto has_run_code = [](const auto& run) { return run->objection.empty() && !run->had_nothing_to_undo; };
  return std::ranges::none_of(decision->tally.runs, has_run_code);
}

void Job::enter(Stage next) {
  assert(may_follow(next, stage_));
  assert(next != Stage::running || needs_run());
  stage_ = next;
}

void Job::discard_run() {
  result.discard();
  loaded.discard();
}

void Job::run_again(Rerun reason) {
  discard_run();
  retries.note_rerun(reason);
}

void Job::fail(Failure failure, Instant now, const Tuning& tuning) {
  if (failure.kind == Failure::Kind::contention && retries.may_compete_again(tuning)) return run_again(Rerun::outdated);
  if (failure.kind == Failure::Kind::busy) {
    retries.note_busy(now, tuning);
    if (!retries.was_busy_too_often(tuning)) return run_again(Rerun::busy);
    failure.kind = Failure::Kind::transient;
  }
  discard_run();
  result.set_failure(std::move(failure));
}

bool Job::continues(const CallRecord& call) const {
  if (call.job != about.call_job) return false;
  if (call.is_pending()) return true;
  // A command that is sent again with the same body also takes up the calls that have ended.
  if (about.command_hash != call.command_hash) return false;
  return call.saga_id == saga_id() && !call.handed_over;
}

bool Job::is_newer(const CallRecord& own, const CallRecord& stored) const {
  if (!needs_run()) return true;
  const bool is_same_sending = stored.is_in_flight() && stored.first_sent_at == own.first_sent_at;
  if (is_same_sending && !calls.results.empty()) return true;
  // Before another run, others may have changed the record. Only an answer is news then.
  return own.has_provider_answer() && stored.is_unknown();
}

void Job::load_calls(std::span<const CallRecord> stored, TimePoint now) {
  const auto of_last_run = std::exchange(calls.records, {});
  calls.job = about.call_job;
  for (const auto& call : stored) {
    if (!continues(call)) continue;
    const auto is_same_call = [&](const CallRecord& own) {
      return own.saga_id == call.saga_id && own.name == call.name;
    };
    const auto own = std::ranges::find_if(of_last_run, is_same_call);
    if (own != of_last_run.end() && is_newer(*own, call)) {
      calls.records.push_back(*own);
      continue;
    }
    auto& record = calls.records.emplace_back(call);
    // This call was concluded with its command, which now runs again: the caller of `submit` has rolled back. It is
    // marked as unrecorded, so that this run takes it up, or else an operator sees it.
    if (!call.is_pending() && call.stands()) abandon(record, now);
  }
}

}  // namespace quadrille::runtime
