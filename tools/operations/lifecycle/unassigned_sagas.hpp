#pragma once

#include "operations/erasure/personal_values.hpp"
#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// Sagas that have DIRECT values which no reference assigns to anybody, by id. Each comes with its first event that has
/// a value. That of an archived saga has only a type and the saga id.
using UnassignedSagas = std::map<std::string, Event>;

/// Adds the saga if `values` would erase something in its events.
void add_if_unassigned(erasure::PersonalValues& values, const std::vector<StoredEvent>& saga, UnassignedSagas& found);

/// Whom the commands of these sagas refer to. A saga is left out if no step record has a command of it.
[[nodiscard]] std::map<std::string, erasure::PersonalValues::Referred> referred_by_commands(
    const Deployment& deployment, erasure::PersonalValues& values, const std::set<std::string>& saga_ids);

/// The unassigned sagas that began with a command which has this field and is no longer stored. They may be anybody's.
[[nodiscard]] UnassignedSagas sagas_of_expired_commands(const Deployment& deployment, const std::string& field);

}  // namespace quadrille::lifecycle
