#include "runtime/engine/job.hpp"

#include "runtime/steps/step_recorder.hpp"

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

}  // namespace

const std::optional<WaitingMessage>& JobRows::find_pending(const PendingName& name) {
  if (!pending.contains(name)) pending[name] = transaction.pending().find_waiting(name.first, name.second);
  return pending.at(name);
}

void JobRows::remove_pending(const PendingName& name) {
  transaction.pending().remove_waiting(name.first, std::span(&name.second, 1));
  pending[name].reset();
}

bool Job::was_skipped() const {
  // The step of a notice runs even if it is then overruled.
  return state.decision && !about.is_notice && std::ranges::none_of(state.decision->tally.runs, [](const auto& run) {
           return run->objection.empty() && !run->had_nothing_to_undo;
         });
}

void Job::enter(Stage next) {
  assert(may_follow(next, stage_));
  assert(next != Stage::running || needs_run());
  stage_ = next;
}

void Job::discard_result() {
  state.decision.reset();
  state.failure.reset();
  state.deferred = {};
  state.log.clear();
  state.mark = state.basis = nullptr;
  state.aggregates.clear();
}

void Job::run_again(Rerun reason) {
  discard_result();
  reruns_.push_back(reason);
  const bool competes = reason == Rerun::outdated && state.contentions++ > 0;
  mode_ = std::max(mode_, competes ? Mode::direct : rule_of(reason).mode);
}

void Job::fail(Failure failure, Instant now, const Tuning& tuning) {
  if (failure.kind == Failure::Kind::contention && state.contentions < tuning.free_contentions)
    return run_again(Rerun::outdated);
  if (failure.kind == Failure::Kind::busy) {
    state.not_before = now + tuning.lock_timeout_after(state.busy_runs);
    if (++state.busy_runs <= tuning.free_busy_runs) return run_again(Rerun::busy);
    failure.kind = Failure::Kind::transient;
  }
  discard_result();
  state.failure = std::move(failure);
}

void Job::load_calls(std::span<const CallRecord> stored, TimePoint now) {
  auto& records = state.calls.records;
  const auto results = std::exchange(records, {});
  state.calls.job = call_job();
  for (const auto& call : stored) {
    if (call.job != call_job() || !(call.is_pending() || takes_up(call))) continue;
    const auto result = std::ranges::find_if(
        results, [&](const CallRecord& own) { return own.saga_id == call.saga_id && own.name == call.name; });
    // Before another run, others may have changed the record. Only an answer is news then.
    const bool newer =
        result != results.end() && (!needs_run() || (result->has_provider_answer() && call.is_unknown()));
    auto& record = records.emplace_back(newer ? *result : call);
    // The command runs again, so it has not committed after all: the caller of `submit` may have rolled back.
    if (!newer && !call.is_pending() && call.stands()) abandon(record, now);
  }
}

}  // namespace quadrille::runtime
