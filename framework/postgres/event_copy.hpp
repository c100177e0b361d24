#pragma once

#include "core/event.hpp"
#include "postgres/postgres_store.hpp"

#include <functional>

namespace quadrille::postgres {

/// Passes every event that is committed at the call, in position order, as one COPY in constant memory. Throws
/// Error(retry) if the connection is lost, and Error(stop) if the server refuses it or has no event store.
void copy_events(const PostgresSettings& settings, const std::function<void(const Event&)>& take);

}  // namespace quadrille::postgres
