#pragma once

#include "operations/erasure/stored_rows.hpp"
#include "operations/recover/deployment.hpp"

namespace quadrille::lifecycle {

using recover::Database;
using recover::Deployment;
using recovery::query;
using recovery::query_number;
using recovery::query_text;
using recovery::Texts;

struct StoredEvent {
  const Database* database;
  Event event;
};
/// By saga id. A saga without events has an empty entry.
using StoredSagas = std::map<std::string, std::vector<StoredEvent>>;

/// Throws Error(stop) unless every participant's database is given: only all together tell whether a saga has ended.
void require_all_databases(const Deployment& deployment);

/// Adds the sagas that `sagas` lacks, with their events from all databases.
void load_sagas(const Deployment& deployment, std::set<std::string> ids, StoredSagas& sagas);

/// The sagas that are in flight, each with the reason.
[[nodiscard]] std::map<std::string, std::string> sagas_in_flight(const Deployment& deployment,
                                                                 const StoredSagas& sagas);

/// Notes the end of each of these sagas where it has started, unless one aggregate holds both. The end may then be
/// archived before the start.
void note_ends(const Deployment& deployment, const StoredSagas& sagas);

}  // namespace quadrille::lifecycle
