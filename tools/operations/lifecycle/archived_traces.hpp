#pragma once

#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// Erasure finds a person's rows through the events of their sagas. Call this before those events are deleted. It
/// deletes the sagas' step records, and notes in their audit rows whom the sagas refer to.
void prepare_for_erasure(const Deployment& deployment, const StoredSagas& sagas);

}  // namespace quadrille::lifecycle
