#include "runtime/engine/commit/commit_invariants.hpp"

namespace quadrille::runtime {

void CommitInvariants::note_held(std::span<const Lease> leases) {
  for (const auto& lease : leases) leases_.insert(lease.name);
}

const char* CommitInvariants::add(const Job& job, const Decided& decided) {
  const auto& decision = decided.decision;
  const bool needs_lease = !job.about.lease.empty() && !job.attempt.exists();
  if (needs_lease && !leases_.contains(job.about.lease))
    return "a delivery needs the lease of its partition or an attempt";
  if (job.result.has_lost_its_basis(decisions_)) return "a decision follows the one that it builds on";
  if (*decided.mark || decisions_.contains(decided.mark)) return "a decision commits once";
  decisions_.insert(decided.mark);
  for (const auto& [stream, version] : decision.based_on)
    if (versions_.try_emplace(stream, version).first->second != version)
      return "a decision has seen all events of its aggregate";
  for (const auto& event : decision.events)
    if (event.version != ++versions_[event.stream]) return "the versions of a stream are consecutive";
  return nullptr;
}

}  // namespace quadrille::runtime
