#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// True if the subscriber's database is from before the publisher's last `quadrille archive expire`. It then has
/// applied versions of aggregates that are archived.
[[nodiscard]] bool has_missed_expiry(const Database& subscriber, const Database& publisher);

/// Removes those versions if the options ask for it: they would hide the events of a key that is used again. The
/// publishers must have all their events. Returns true if no database is left behind.
[[nodiscard]] bool catch_up_with_expiry(const Deployment& deployment);

}  // namespace quadrille::recover
