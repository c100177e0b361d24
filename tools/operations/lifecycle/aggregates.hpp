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

/// Deletes the aggregates that are still as given, and their applied versions in all databases. Returns their keys.
Texts remove_aggregates(const Deployment& deployment, const Database& database, const AggregateVersions& aggregates,
                        TimePoint cutoff);

/// Gives the subscribers back the applied versions of aggregates that an interrupted removal has left in place.
void undo_interrupted_removal(const Deployment& deployment);

}  // namespace quadrille::lifecycle
