#pragma once

#include "operations/erasure/reference.hpp"
#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// True if erasure needs the saga's other events to tell whose a value in this event is. It does not if the saga is
/// about one person alone, or if each value has a reference in the only field that the saga uses for references.
[[nodiscard]] bool needs_saga_for_erasure(const Deployment& deployment, const Event& event,
                                          const std::vector<StoredEvent>& saga);

/// Erasure finds a person's rows through the events of their sagas. Call this before those events are deleted. It
/// deletes the sagas' step records, and notes whom the sagas refer to: in their audit rows, and in an index that lasts
/// for `lifetime`. The sagas in `leaving_values` stay in the index until they are archived again.
void prepare_for_erasure(const Deployment& deployment, const StoredSagas& sagas,
                         const std::set<std::string>& leaving_values, std::chrono::days lifetime);

/// The index has these beside the references if a saga has no owner, and DIRECT values without a reference.
[[nodiscard]] inline erasure::Reference unassigned_with_type(const std::string& type) { return {"(type)", type}; }
[[nodiscard]] inline erasure::Reference unassigned_with_key(const std::string& key) { return {"(key)", key}; }

/// The ids of the person's sagas in that index.
[[nodiscard]] std::set<std::string> archived_sagas_of(const Database& database, const erasure::Reference& reference);
/// What the index has of these sagas. It tells only the people and their owner marks apart from somebody else.
[[nodiscard]] std::map<std::string, erasure::References> archived_references(const Deployment& deployment,
                                                                             const std::set<std::string>& saga_ids,
                                                                             const erasure::References& people);

}  // namespace quadrille::lifecycle
