#pragma once

#include "operations/erasure/decisions.hpp"
#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// Finds erased values that a backup or an archive has brought back, and erases them if the options ask for it.
/// Returns true if none are left.
[[nodiscard]] bool keep_erased(const Deployment& deployment, const Database& database,
                               const erasure::Decisions& decisions, bool was_restored);

/// The same for a restored stream. Its repair needs running participants, so it `may_repair` only after all others.
[[nodiscard]] bool keep_erased_in_streams(const Deployment& deployment, const erasure::Decisions& decisions,
                                          bool may_repair);

}  // namespace quadrille::recover
