#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// The sagas in which `quadrille erase` has removed values, by the person's reference.
using ErasedSagas = std::map<std::string, std::set<std::string>>;

/// From the audit trails of all databases. Every database has all erasures, so one restore loses none.
[[nodiscard]] ErasedSagas read_erasures(const Deployment& deployment);

/// Finds erased values that a backup or an archive has brought back, and erases them if the options ask for it.
/// Returns true if none are left.
[[nodiscard]] bool keep_erased(const Deployment& deployment, const Database& database, const ErasedSagas& erasures);

}  // namespace quadrille::recover
