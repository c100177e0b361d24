#pragma once

#include "ports/step_sql.hpp"
#include "postgres/plain_statements.hpp"
#include "postgres/session.hpp"

namespace quadrille::postgres {

/// See RowLocks::take_turn().
inline constexpr Statement take_turn{"wait for the other steps that read and then write a table",
                                     "SELECT pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended($1, 2))"};

/// See Transaction::send_deferred().
[[nodiscard]] DeferredFaults send_deferred(Session& session, PlainStatements& plain,
                                           std::span<const DeferredStatement* const> statements);
/// See Pipeline::assume_sent().
[[nodiscard]] bool assume_sent(Session& session, std::span<const DeferredStatement* const> statements);

}  // namespace quadrille::postgres
