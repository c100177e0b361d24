#include "runtime/engine/job.hpp"

namespace quadrille::runtime {

void Job::discard_result() {
  state.decision.reset();
  state.failure.reset();
  state.deferred = {};
  state.mark = state.basis = nullptr;
  state.aggregates.clear();
}

void Job::fail(Failure failure, Instant now, const Tuning& tuning) {
  discard_result();
  if (failure.kind == Failure::Kind::contention && ++state.contentions <= tuning.free_contentions) return;
  if (failure.kind == Failure::Kind::busy) {
    state.may_defer = false;
    state.not_before = now + tuning.lock_timeout_after(state.busy_runs);
    if (++state.busy_runs <= tuning.free_busy_runs) return;
    failure.kind = Failure::Kind::transient;
  }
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
