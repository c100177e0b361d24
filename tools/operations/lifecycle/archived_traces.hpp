#pragma once

#include "operations/erasure/personal_values.hpp"
#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// True if only the saga's other events lead to the owner of a value in this event. Either the saga has two references
/// with the same field name, and the value has none of that name. Or it names at most guests, although the contracts
/// mark some (`has_references`).
[[nodiscard]] bool needs_saga_for_erasure(const Deployment& deployment, const Event& event,
                                          const std::vector<StoredEvent>& saga, bool has_references);

/// Erasure finds a person's rows through the events of their sagas. Call this before those events are deleted. It
/// deletes the sagas' step records, and notes whom the sagas refer to: in their audit rows, and in an index that lasts
/// for `lifetime`. The sagas in `leaving_values` stay in the index until they are archived again.
void prepare_for_erasure(const Deployment& deployment, const StoredSagas& sagas,
                         const std::set<std::string>& leaving_values, std::chrono::days lifetime);

/// The index has these in place of references if a saga has DIRECT values and names at most guests.
[[nodiscard]] inline erasure::Reference unassigned_with_type(const std::string& type) { return {"(type)", type}; }
[[nodiscard]] inline erasure::Reference unassigned_with_key(const std::string& key) { return {"(key)", key}; }

/// The ids of the person's sagas in that index.
[[nodiscard]] std::set<std::string> archived_sagas_of(const Database& database, const erasure::Reference& reference);

}  // namespace quadrille::lifecycle
