#pragma once

#include "diagrams/graph/drawing.hpp"
#include "tracker/tables.hpp"

namespace quadrille::tracker {

struct StepLoad {
  std::int64_t waiting = 0;  ///< without the stuck sagas
  std::int64_t stuck = 0;
  TimePoint oldest;
};

/// The key under which an event is counted: its participant, and "TYPE CAUSE-TYPE". The cause tells apart the steps
/// that emit one type, and does so without the contracts, which may arrive later.
[[nodiscard]] PassedByKind::key_type traffic_key(const Trail& trail, const Event& event);

/// Labels each edge with its number of events, and each step with its waiting and stuck sagas.
void mark_traffic(graph::Drawing& drawing, const Choreography& choreography, const PassedByKind& passed,
                  const std::map<std::string, StepLoad>& loads, TimePoint now);

/// Highlights the path of one saga, and the steps at which it waits or is stuck.
void mark_path(graph::Drawing& drawing, const Choreography& choreography, const Trail& trail, TimePoint now);

}  // namespace quadrille::tracker
