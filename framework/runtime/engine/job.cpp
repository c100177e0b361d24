#include "runtime/engine/job.hpp"

#include <stdexcept>

namespace quadrille::runtime {

void Job::advance(Move move) {
  const auto next = stage_after(stage(), move);
  if (!next)
    throw std::logic_error("job " + about.id + " cannot make state transition " +
                           std::to_string(static_cast<int>(move)) + " while it is " + std::string(name_of(stage())));
  stage_ = *next;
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
