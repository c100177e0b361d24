#include "runtime/engine/commit_invariants.hpp"

namespace quadrille::runtime {

void CommitInvariants::note_held(std::span<const Lease> leases) {
  for (const auto& lease : leases) leases_.insert(lease.name);
}

const char* CommitInvariants::add(const Job& job, const Decision& decision) {
  const auto& state = job.state;
  if (!job.about.lease.empty() && !state.has_attempt && !leases_.contains(job.about.lease))
    return "a delivery needs the lease of its partition or an attempt";
  if (state.basis && !*state.basis && !decisions_.contains(state.basis))
    return "a decision follows the one that it builds on";
  if (*state.mark || !decisions_.insert(state.mark).second) return "a decision commits once";
  for (const auto& [stream, version] : decision.based_on)
    if (versions_.try_emplace(stream, version).first->second != version)
      return "a decision has seen all events of its aggregate";
  for (const auto& event : decision.events)
    if (event.version != ++versions_[event.stream]) return "the versions of a stream are consecutive";
  return nullptr;
}

}  // namespace quadrille::runtime
