#include "runtime/engine/commit/optimistic_commit.hpp"

#include "runtime/engine/commit/key_guard.hpp"

#include <algorithm>

namespace quadrille::runtime {

void OptimisticCommit::note_load(Job& job, const JobRows& rows) {
  const bool continues_attempt = job.optimistic_versions && job.attempt.exists();
  job.optimistic_versions.reset();
  if (job.stage() != Stage::attempting) return;
  // An operator or the calls of an earlier attempt may change the rows of a retry during this one.
  const bool has_calls = std::ranges::contains(rows.calls, job.about.call_job, &CallRecord::job);
  if (job.about.isolate || (has_calls && !continues_attempt)) return;
  auto& versions = job.optimistic_versions.emplace();
  if (const auto& advances = job.about.advances) versions[advances->stream] = rows.versions.applied(advances->stream);
}

bool OptimisticCommit::is_possible(const Job& job) {
  return job.optimistic_versions && job.retries.mode() != Mode::direct;
}

KeyLocks::State OptimisticCommit::lock(std::span<const std::string> /*keys*/) {
  KeyLocks::State state;
  for (const auto& job : jobs_) state.attempts.merge(attempts_of(*job, owner_));
  return state;
}

BatchStart OptimisticCommit::read(Transaction& /*transaction*/, const BatchStart::Question& question) {
  BatchStart start{.leases_held = true};  // the attempt fences the job instead
  start.claimed.assign(question.keys.size(), true);
  for (const auto& job : jobs_) {
    if (job->optimistic_versions) start.applied.insert_range(*job->optimistic_versions);
    start.calls.append_range(job->calls.records);
  }
  return start;
}

}  // namespace quadrille::runtime
