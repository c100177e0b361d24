#pragma once

#include <memory>
#include <prometheus/collectable.h>

namespace quadrille {

/// The metrics of all participants that run in this process, for the program's own endpoint:
///
///     exposer.RegisterCollectable(quadrille::participant_metrics());
///
/// The result lives as long as the process. It follows participants that start or stop later, and is thread-safe.
[[nodiscard]] std::shared_ptr<prometheus::Collectable> participant_metrics();

/// Adds the program's own metrics, such as a prometheus::Registry, to `/metrics` of all participants in this process,
/// for as long as the program keeps them. Any thread may call this at any time. The program links prometheus-cpp
/// itself. A metric that has the name of one of Quadrille's gets the prefix `application_`.
void serve_metrics(std::weak_ptr<prometheus::Collectable> metrics);

}  // namespace quadrille
