#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// True if an instance saw commits disappear, or a subscriber has handled versions that the database lacks.
[[nodiscard]] bool has_lost_commits(const Deployment& deployment, const Database& database);

/// In one transaction, records these events again, marks their triggers as handled and arms their timers. Whatever the
/// events do not prove goes into quadrille.unproven. Throws Error(stop) while the participant runs.
void restore(const Deployment& deployment, const Database& database, std::vector<Event> events);

}  // namespace quadrille::recover
