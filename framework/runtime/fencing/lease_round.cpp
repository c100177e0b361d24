#include "runtime/fencing/lease_round.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// Of the lease that says that an instance lives.
const std::string of_instances = "instance/";

}  // namespace

LeaseRound renew_leases(Store& store, const LeaseNames& names, const std::string& owner,
                        std::chrono::milliseconds time_to_live) {
  LeaseRound round;
  const auto transaction = store.begin();
  auto& leases = transaction->leases();
  const auto keep = [&](const std::vector<Lease>& taken) {
    for (const auto& lease : taken) round.held[lease.name] = lease.epoch;
  };
  auto alone = names.alone;
  const auto sign_of_life = of_instances + owner;
  if (!names.shared.empty()) alone.push_back(sign_of_life);
  if (names.shared.size() == 1) alone.push_back(names.shared.front());  // there is nothing to divide
  keep(leases.acquire(alone, owner, time_to_live));
  round.held.erase(sign_of_life);
  if (!names.shared.empty()) {
    const auto instances = leases.instances();
    round.instances = std::max<std::size_t>(1, instances.alive);
    round.crashed = instances.crashed;
    const auto part = (names.shared.size() + round.instances - 1) / round.instances;
    if (names.shared.size() > 1) keep(leases.acquire_some(names.shared, owner, time_to_live, part));
  }
  transaction->commit();
  return round;
}

}  // namespace quadrille::runtime
