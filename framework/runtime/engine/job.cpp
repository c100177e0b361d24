#include "runtime/engine/job.hpp"

namespace quadrille::runtime {

void Job::load_calls(std::span<const CallRecord> stored) {
  auto& records = state.calls.records;
  const auto results = std::exchange(records, {});
  state.calls.job = call_job();
  for (const auto& call : stored) {
    // A command that runs again has not committed, so it also continues the calls that it had given up.
    const bool given_up = !call.pending && !call.command_hash.empty() && !call.handed_over && call.saga_id == saga_id();
    if (call.job != call_job() || !(call.pending || given_up)) continue;
    const auto result = std::ranges::find_if(
        results, [&](const CallRecord& own) { return own.saga_id == call.saga_id && own.name == call.name; });
    // Before another run, others may have changed the record. Only an answer is news then.
    const bool newer = result != results.end() &&
                       (!needs_run() || (result->status == CallRecord::Status::answered && call.is_unknown()));
    auto& record = records.emplace_back(newer ? *result : call);
    if (!newer && given_up && call.status == CallRecord::Status::answered) record.status = CallRecord::Status::unknown;
  }
}

}  // namespace quadrille::runtime
