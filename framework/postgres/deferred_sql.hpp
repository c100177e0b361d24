#pragma once

#include "ports/store.hpp"
#include "postgres/plain_statements.hpp"
#include "postgres/session.hpp"

namespace quadrille::postgres {

/// See Transaction::send_deferred().
[[nodiscard]] DeferredFaults send_deferred(Session& session, PlainStatements& plain,
                                           std::span<const DeferredStatement* const> statements);

}  // namespace quadrille::postgres
