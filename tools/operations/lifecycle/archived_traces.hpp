#pragma once

#include "operations/erasure/personal_values.hpp"
#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// True if the events have two references with the same field name. Only these events then tell whose a value is.
[[nodiscard]] bool names_several_people(const Deployment& deployment, const std::vector<StoredEvent>& events);

/// Erasure finds a person's rows through the events of their sagas. Call this before those events are deleted. It
/// deletes the sagas' step records, and notes whom the sagas refer to: in their audit rows, and in an index that lasts
/// for `lifetime`. The sagas in `leaving_values` stay in the index until they are archived again.
void prepare_for_erasure(const Deployment& deployment, const StoredSagas& sagas,
                         const std::set<std::string>& leaving_values, std::chrono::days lifetime);

/// The ids of the person's sagas in that index.
[[nodiscard]] std::set<std::string> archived_sagas_of(const Database& database, const erasure::Reference& reference);

}  // namespace quadrille::lifecycle
