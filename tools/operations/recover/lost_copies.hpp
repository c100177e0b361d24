#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// Finds the events whose `publish_to` copy is neither in its stream nor queued. With --apply it queues the copies
/// again. Returns true if none is left missing.
///
/// A stream that removes consumed messages cannot show what it has had, so only the copies of `restored` events count
/// as missing there.
[[nodiscard]] bool check_copies(const Deployment& deployment, const Database& database, std::set<std::string> restored);

}  // namespace quadrille::recover
