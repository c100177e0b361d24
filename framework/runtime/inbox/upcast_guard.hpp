#pragma once

#include "runtime/engine/engine.hpp"

namespace quadrille::runtime {

/// Runs the upcasters of an event under a committed attempt. They run before the event has a job, because their result
/// names its steps and keys. Returns a failure, without running them, once they have
/// ended the process too often. Throws what the store throws.
[[nodiscard]] std::optional<Failure> try_upcasters(Engine& engine, const Event& event);

/// Belongs into the transaction that parks the event, because another event's upcaster may crash before that commits.
void forget_upcast_crashes(Transaction& transaction, const Event& event);

}  // namespace quadrille::runtime
