#include "runtime/engine/commit/lost_calls.hpp"

#include "core/key.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

bool has_lost_its_job(const Part& part, Transaction& transaction, const CallRecord& call) {
  constexpr std::size_t max_timers = 10'000;
  const auto* step = part.declared().find_step(call.step);
  if (step == nullptr || !call.command_hash.empty()) return false;
  const auto is_pending = [&](const std::string& queue) {
    return !transaction.pending().list(queue, {.message_ids = {call.job}}, 1).empty();
  };
  if (step->start == contract::Start::timer) {
    // A timer that was moved after its call is armed again.
    const auto armed = transaction.deadlines().armed(call.saga_id, max_timers);
    return !std::ranges::contains(armed, call.job, &Deadline::id) && !is_pending(timer_queue);
  }
  const bool was_received = !transaction.inbox().claimed(part.name(), std::span(&call.job, 1)).empty();
  return was_received && !is_pending(part.name());
}

bool is_on_aggregate_of(const CallRecord& call, const Job& job) {
  return std::ranges::any_of(job.about.aggregates, [&](const auto& key) { return index_key(key) == call.aggregate; });
}

bool belongs_to_batch(const CallRecord& call, std::span<const JobPtr> batch) {
  return std::ranges::any_of(batch, [&](const JobPtr& job) { return job->about.call_job == call.job; });
}

}  // namespace

void end_lost_calls(const Part& part, const Job& job, std::span<const JobPtr> batch, JobRows& rows) {
  constexpr std::chrono::seconds usual_retry{30};
  for (auto& call : rows.calls) {
    if (!may_hold_up(call) || rows.now < call.started_at + usual_retry) continue;
    if (!is_on_aggregate_of(call, job)) continue;
    // The claims of the batch's own jobs are visible but not committed, so they say nothing about their steps.
    if (belongs_to_batch(call, batch)) continue;
    if (!has_lost_its_job(part, rows.transaction, call)) continue;
    abandon(call, rows.now);
    rows.transaction.calls().put(std::span(&call, 1));
  }
}

}  // namespace quadrille::runtime
