#pragma once

#include "operations/erasure/decisions.hpp"
#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// Finds erased values that a backup or an archive has brought back, and erases them if the options ask for it.
/// Returns true if none are left.
[[nodiscard]] bool keep_erased(const Deployment& deployment, const Database& database,
                               const erasure::Decisions& decisions);

/// Names the erasures whose values a restored stream has brought back. Returns true if there is none.
[[nodiscard]] bool check_erasures_in_streams(const Deployment& deployment, const erasure::Decisions& decisions);

}  // namespace quadrille::recover
