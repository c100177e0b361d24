#pragma once

#include "postgres/pool.hpp"

#include <chrono>

/// Housekeeping works in short transactions, and skips the rows and tables that others have locked.
namespace quadrille::postgres {

/// Removes what has expired from the bookkeeping tables, for about a second at most. The next call continues. Throws
/// the first failure after every table has had its turn.
void prune(Pool& pool, int inbox_days, std::chrono::milliseconds record_retention);

/// Store::rest_what_is_behind()
void defer_blocked_messages(Pool& pool);

}  // namespace quadrille::postgres
