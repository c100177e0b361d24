#pragma once

#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// The last version of every stream of one key. An orchestrator's commands and imported events have streams of their
/// own, which stay or leave with the aggregate.
using StreamVersions = std::map<StreamName, std::uint64_t>;
using AggregateVersions = std::map<std::string, StreamVersions>;  ///< by key

/// Those of the aggregates that have no timer, and no event since the cutoff. The aggregate with the store's newest
/// event is left out, because that event is how a running instance notices a restore.
[[nodiscard]] AggregateVersions dormant_aggregates(Transaction& transaction, const Texts& keys, TimePoint cutoff);

using AggregatesByDatabase = std::map<const Database*, AggregateVersions>;

/// Deletes the keys whose aggregates are as given in all databases, and their applied versions. Steps on these keys are
/// refused from then on. Returns the keys.
std::set<std::string> remove_aggregates(const Deployment& deployment, const AggregatesByDatabase& aggregates,
                                        TimePoint cutoff);

/// Makes the applied versions match the aggregates that an interrupted removal has deleted or left in place.
void settle_interrupted_removal(const Deployment& deployment);

}  // namespace quadrille::lifecycle
